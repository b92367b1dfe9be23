package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats the notation for member states in test tables. {@code SUSPECT+ 5 {3 4}} is a member at incarnation
 * 5 that nodes 3 and 4 suspect, and the plus sign marks it as leaving. {@code unknown} means that there is no state.
 */
final class MemberStateText {
    private static final Pattern FORM = Pattern.compile("([A-Z]+)(\\+?) (\\d+)(?: \\{([\\d ]*)\\})?");

    private MemberStateText() {}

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
        return fact.map(MemberStateText::of).orElse("unknown");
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
