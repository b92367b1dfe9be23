package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A partitioned cluster, parsed from a compact notation such as {@code {A, B+} | {C-, D:web}}.
 *
 * <p>Members are up unless a suffix marks them as joining (+), weakly up (~), leaving (-), exiting (!) or down (x). A
 * role follows a colon. Addresses and ages are in alphabetical order, except that a member prefixed with an asterisk is
 * the oldest.
 *
 * @param census all members
 * @param sides the sides of the partition
 */
public record PartitionSketch(Census census, List<SortedSet<NodeId>> sides) {
    private static final Pattern SIDE = Pattern.compile("\\{([^}]*)}");
    private static final Pattern MEMBER = Pattern.compile("(\\*?)([A-Z])([-+~!x]?)(?::(\\w+))?");

    public static PartitionSketch of(String text) {
        List<Voter> voters = new ArrayList<>();
        List<SortedSet<NodeId>> sides = new ArrayList<>();
        for (Matcher side = SIDE.matcher(text); side.find(); ) {
            SortedSet<NodeId> nodes = new TreeSet<>();
            for (Matcher member = MEMBER.matcher(side.group(1)); member.find(); ) {
                Voter voter = voter(member);
                voters.add(voter);
                nodes.add(voter.node());
            }
            sides.add(nodes);
        }
        return new PartitionSketch(new Census(voters), sides);
    }

    public static NodeId node(String name) {
        return new NodeId(name.toLowerCase(Locale.ROOT), 1, name.charAt(0));
    }

    private static Voter voter(Matcher member) {
        Phase phase = switch (member.group(3)) {
            case "+" -> Phase.JOINING;
            case "~" -> Phase.WEAKLY_UP;
            case "-" -> Phase.LEAVING;
            case "!" -> Phase.EXITING;
            case "x" -> Phase.DOWN;
            default -> Phase.UP;
        };
        boolean isYoung = phase == Phase.JOINING || phase == Phase.WEAKLY_UP;
        int age = member.group(1).isEmpty() ? member.group(2).charAt(0) : 1;
        SortedSet<String> roles = new TreeSet<>(member.group(4) == null ? List.of() : List.of(member.group(4)));
        return new Voter(node(member.group(2)), phase, isYoung ? Voter.NOT_YET : age, roles);
    }

    /** Returns the split as seen from {@code side}, whose members reach only each other. */
    Split seenBy(SortedSet<NodeId> side) {
        SortedSet<NodeId> others = new TreeSet<>();
        sides.stream().filter(other -> !other.equals(side)).forEach(other -> others.addAll(other));
        return new Split(census, others);
    }

    /** Returns the split as seen from the first side. */
    public Split seenByFirst() {
        return seenBy(sides.get(0));
    }

    /**
     * Describes which members are downed when each side applies {@code strategy} independently. Exiting members are
     * omitted because they leave anyway.
     */
    String outcome(Strategy strategy) {
        List<SortedSet<NodeId>> winners = sides.stream()
                .filter(side -> strategy.decide(seenBy(side)) == Verdict.DOWN_UNREACHABLE)
                .toList();
        return switch (winners.size()) {
            case 0 -> "downs everybody";
            case 1 -> "downs " + names(open(seenBy(winners.get(0)).unreachable()));
            default -> "lets both sides go on";
        };
    }

    private SortedSet<NodeId> open(SortedSet<NodeId> nodes) {
        SortedSet<NodeId> open = new TreeSet<>(census.present());
        open.removeIf(
                node -> !nodes.contains(node) || census.find(node).orElseThrow().phase() == Phase.EXITING);
        return open;
    }

    public static String names(SortedSet<NodeId> nodes) {
        return nodes.stream().map(node -> node.host().toUpperCase(Locale.ROOT)).collect(Collectors.joining(", "));
    }
}
