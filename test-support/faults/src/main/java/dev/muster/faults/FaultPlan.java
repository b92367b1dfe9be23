package dev.muster.faults;

import dev.muster.faults.marker.Internal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The schedule of faults for one test run. A plan has a text format, with one fault per line, so that it can be read,
 * saved and replayed:
 *
 * <pre>
 * 12.5s pause n3 8s
 * 12.5s block n3 8s
 * 20s crash n1 forever
 * 20s restart n1
 * 20s slow n2 slice=10ms gap=200ms..2s cost=0.1ms inbox=1024 order=by-time 1m
 * 30s cut n1,n2&gt;n3 10s
 * 30s partition n1,n2|n3,n4 10s
 * 30s reject n1,n2|n3,n4 10s
 * 30s bridge n1|n2|n3,n4 10s
 * 30s ring n1,n2,n3,n4 10s
 * 30s partial n1,n2|n3,n4 share=0.5 10s
 * 40s loss 0.2 all 10s
 * 40s duplication 0.1 n1&gt;n2 10s
 * 40s replay 0.1 all 10s
 * 40s delay 1ms..200ms tail=50ms all 10s
 * 40s bandwidth 10000 queue=65536 n1&gt;n2 10s
 * 40s jitter 50ms 10s
 * 40s corruption 0.01 n1&gt;n2 10s
 * 40s reordering 0.2 by=50ms all 10s
 * 40s reset n1,n2&gt;n3
 * 40s clock n1 +1h 10s
 * 40s disk-full all 10s
 * 50s dead-connection message n1&gt;n2
 * 50s proxy-restart n1 1.5s
 * </pre>
 *
 * <p>A line consists of the start time, the kind of fault, its arguments and the duration. {@code restart},
 * {@code reset} and {@code dead-connection} have no duration. Times take the unit ns, us, ms, s, m or h. Blank lines
 * and lines that start with {@code #} are ignored. The {@code key=value} options may be omitted; they default to the
 * values shown above, except that {@code tail} defaults to 0.
 *
 * <pre>{@code
 * FaultPlan plan = FaultPlan.parse("5s partition n1|n2,n3 10s").requireNames(List.of("n1", "n2", "n3"));
 * }</pre>
 *
 * <p>A plan is independent of the environment that runs it, and not every environment supports every fault: the
 * simulator has no disks, for example. A runner must reject the faults that it does not support and call
 * {@link #requireNames}.
 *
 * @param faults the faults, in any order
 */
public record FaultPlan(List<Fault> faults) {
    /** The plan without faults. */
    public static final FaultPlan EMPTY = new FaultPlan(List.of());

    /** Makes an immutable copy of the faults. */
    public FaultPlan {
        faults = List.copyOf(faults);
    }

    /**
     * Parses a plan from its text format.
     *
     * @throws IllegalArgumentException if a line is invalid; the message contains the line number, the line and the
     *     problem
     */
    public static FaultPlan parse(String text) {
        List<Fault> faults = new ArrayList<>();
        int lineNumber = 0;
        for (String rawLine : text.lines().toList()) {
            // Editors may insert a byte order mark, and text copied from a web page may contain non-breaking spaces.
            String line = rawLine.replaceAll("\\p{Cf}", "").replaceAll("\\p{Z}", " ");
            lineNumber++;
            if (!line.isBlank() && !line.strip().startsWith("#")) {
                try {
                    faults.add(FaultLineFormat.parse(line));
                } catch (IllegalArgumentException invalid) {
                    throw new IllegalArgumentException(
                            "line " + lineNumber + " [" + line.strip() + "]: " + invalid.getMessage(), invalid);
                }
            }
        }
        return new FaultPlan(faults);
    }

    /**
     * Generates a random plan from the kinds {@link FaultKind#CRASH} to {@link FaultKind#DISK_FULL}. This set is fixed,
     * so that a seed keeps its plan. For other kinds, use {@link #random(long, List, long, Set)}.
     */
    public static FaultPlan random(long seed, List<String> names, long durationNanos) {
        return random(seed, names, durationNanos, EnumSet.range(FaultKind.CRASH, FaultKind.DISK_FULL));
    }

    /**
     * Generates a random plan. The same arguments always give the same plan.
     *
     * <p>Each seed selects its own subset of {@code kinds}, and the number and severity of the faults of each kind,
     * because a run with every fault at once hides bugs that a few faults would expose (Groce, Zhang, Eide, Chen and
     * Regehr: Swarm Testing, 2012).
     *
     * @param names the node names, at least two
     * @param durationNanos the time by which every fault has ended, at least 1
     * @param kinds the kinds of fault to choose from
     * @throws IllegalArgumentException if there are fewer than two names or the duration is not positive
     */
    public static FaultPlan random(long seed, List<String> names, long durationNanos, Set<FaultKind> kinds) {
        return new SwarmPlanGenerator(seed, names, durationNanos).generate(kinds);
    }

    /**
     * Checks that the plan mentions only the given nodes.
     *
     * @return this plan
     * @throws IllegalArgumentException if a fault names another node
     */
    @Internal
    public FaultPlan requireNames(Collection<String> names) {
        for (Fault fault : faults) {
            List<String> unknown = fault.effect().names().stream()
                    .filter(name -> !names.contains(name))
                    .toList();
            if (!unknown.isEmpty()) {
                throw new IllegalArgumentException(
                        "[" + fault + "]: unknown nodes " + unknown + "; the known nodes are " + names);
            }
        }
        return this;
    }

    /**
     * Returns the time of the last start or end of a fault, relative to the start of the plan, or 0 if the plan is
     * empty. A fault that never ends counts with its start time.
     */
    public long endNanos() {
        return faults.stream()
                .mapToLong(fault -> fault.isForever() ? fault.atNanos() : fault.endNanos())
                .max()
                .orElse(0);
    }

    /** Returns the plan in the text format that {@link #parse} reads. */
    public String print() {
        StringBuilder text = new StringBuilder();
        faults.forEach(fault -> text.append(fault).append('\n'));
        return text.toString();
    }
}
