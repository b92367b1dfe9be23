package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Facts as a table writes them: {@code SUSPECT+ 5 {3 4}} is a suspect at incarnation 5, accused by 3 and 4; the plus says
 * that it is leaving; {@code unknown} is none.
 */
final class FactText {
    private static final Pattern FORM = Pattern.compile("([A-Z]+)(\\+?) (\\d+)(?: \\{([\\d ]*)\\})?");

    private FactText() {}

    static MemberState parse(NodeId node, long birthMillis, String text) {
        Matcher form = FORM.matcher(text);
        if (!form.matches()) {
            throw new IllegalArgumentException("no fact: " + text);
        }
        long[] suspecting = form.group(4) == null || form.group(4).isEmpty()
                ? new long[0]
                : Arrays.stream(form.group(4).split(" "))
                        .mapToLong(Long::parseLong)
                        .toArray();
        return new MemberState(
                node,
                birthMillis,
                Long.parseLong(form.group(3)),
                Status.valueOf(form.group(1)),
                !form.group(2).isEmpty(),
                SuspectingNodes.of(suspecting),
                Metadata.EMPTY);
    }

    static String of(Optional<MemberState> fact) {
        return fact.map(FactText::of).orElse("unknown");
    }

    private static String of(MemberState memberState) {
        String suspecting = memberState
                .suspectingNodes()
                .uids()
                .toString()
                .replace(",", "")
                .replace('[', '{')
                .replace(']', '}');
        return memberState.status()
                + (memberState.isLeaving() ? "+ " : " ")
                + memberState.incarnation()
                + (memberState.suspectingNodes().size() == 0 ? "" : " " + suspecting);
    }
}
