package dev.muster.entityapi.spi;

import dev.muster.sharding.WorkflowDetails;
import dev.muster.sharding.WorkflowStatus;
import java.util.regex.Pattern;

/**
 * Keeps the exceptions that Muster's own replies quote from callers outside the application.
 *
 * <p>Those callers get the reason of a workflow only once it is undone. A status has only the text, so the workflow's
 * owner marks every such reason that is not known to be written for the caller. One that names an exception's class needs
 * no mark, which also covers the statuses that an earlier version of Muster has stored.
 */
public final class Redaction {
    /** Replaces the internal reason of an undone workflow. */
    public static final String UNDONE = "The workflow did not complete, and has been undone.";

    /** This is part of the protocol, and must never be reworded. */
    private static final String MARK = "internal: ";

    private static final Pattern EXCEPTION_CLASS = Pattern.compile("[a-z0-9]\\.[\\w$]*(Exception|Error)\\b");

    private static final Pattern QUOTED_REASON = Pattern.compile("^((?:pass \\d+: )?+[^:]*): .*", Pattern.DOTALL);

    private Redaction() {}

    /** Returns a value of the same class that has only what outside callers may see. It does not look at nested values. */
    public static Object redact(Object value) {
        if (value instanceof WorkflowStatus status) {
            return new WorkflowStatus(status.phase(), status.step(), status.since(), status.reason());
        } else if (value instanceof WorkflowDetails.Event event) {
            return new WorkflowDetails.Event(event.at(), event.step(), toVisibleText(event.text()), event.times());
        }
        return value;
    }

    /** Returns whether a class has annotations of Jackson that only make other mappers hide what {@link #redact} does. */
    public static boolean isMaskedForAllMappers(Class<?> type) {
        return type == WorkflowStatus.class || type == WorkflowDetails.Event.class;
    }

    /** Returns what happened according to an entry of a workflow's history, without the reason that follows a colon. */
    public static String toVisibleText(String text) {
        String happened = QUOTED_REASON.matcher(text).replaceFirst("$1");
        return EXCEPTION_CLASS.matcher(happened).find() ? "failed" : happened;
    }

    /** Returns what outside callers may see of the detail of an undone workflow. */
    public static String toVisibleReason(String detail) {
        return isInternal(detail) ? UNDONE : detail;
    }

    public static String markInternal(String reason) {
        return isInternal(reason) ? reason : MARK + reason;
    }

    private static boolean isInternal(String reason) {
        return reason.startsWith(MARK) || EXCEPTION_CLASS.matcher(reason).find();
    }
}
