package dev.muster.testkit.network;

import dev.muster.faults.FaultKind;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The kinds of fault that a test declares. Process faults that need no preparation can be used without a declaration.
 */
public record DeclaredFaults(Set<FaultKind> kinds) {
    public static final DeclaredFaults NONE = new DeclaredFaults(Set.of());

    private static final Set<FaultKind> ALWAYS_ALLOWED =
            EnumSet.of(FaultKind.CRASH, FaultKind.RESTART, FaultKind.PAUSE, FaultKind.SLOW);
    /** These kinds need control over every timer and message, which only the simulator has. */
    private static final Set<FaultKind> SIMULATOR_ONLY = EnumSet.of(FaultKind.BLOCK, FaultKind.JITTER);

    private static final Set<FaultKind> NEED_STARTUP_SUPPORT = EnumSet.of(FaultKind.CLOCK, FaultKind.DISK_FULL);

    /** Copies the kinds in enum order, and rejects those that real processes do not support. */
    public DeclaredFaults {
        EnumSet<FaultKind> sorted = EnumSet.noneOf(FaultKind.class);
        sorted.addAll(kinds);
        for (FaultKind kind : sorted) {
            if (SIMULATOR_ONLY.contains(kind)) {
                throw new IllegalArgumentException("faults must not contain " + kind
                        + ": only the simulator controls a node's timers and messages; use PAUSE or SLOW");
            }
        }
        kinds = Collections.unmodifiableSet(sorted);
    }

    public static DeclaredFaults of(FaultKind... kinds) {
        return new DeclaredFaults(Set.copyOf(Arrays.asList(kinds)));
    }

    public DeclaredFaults union(DeclaredFaults other) {
        EnumSet<FaultKind> both = EnumSet.noneOf(FaultKind.class);
        both.addAll(kinds);
        both.addAll(other.kinds);
        return new DeclaredFaults(both);
    }

    /** Returns the declared kinds that the network must support. */
    public Set<FaultKind> networkKinds() {
        EnumSet<FaultKind> links = EnumSet.noneOf(FaultKind.class);
        kinds.stream().filter(DeclaredFaults::isNetworkFault).forEach(links::add);
        return Collections.unmodifiableSet(links);
    }

    public boolean contains(FaultKind kind) {
        return kinds.contains(kind);
    }

    /** Returns whether faults of this kind affect links and therefore need a fault-injecting network. */
    public static boolean isNetworkFault(FaultKind kind) {
        return !ALWAYS_ALLOWED.contains(kind) && !SIMULATOR_ONLY.contains(kind) && !NEED_STARTUP_SUPPORT.contains(kind);
    }

    /**
     * Checks that the test may use a fault of this kind.
     *
     * @throws IllegalStateException if the kind is not declared; the message shows how to declare it
     */
    public void requireDeclared(FaultKind kind) {
        if (SIMULATOR_ONLY.contains(kind)) {
            throw new IllegalArgumentException(
                    kind + " is for the simulator only, which controls a node's timers and messages");
        }
        if (!ALWAYS_ALLOWED.contains(kind) && !kinds.contains(kind)) {
            throw new IllegalStateException("a fault of kind " + kind + " must be declared before it is used: "
                    + "@ClusterTest(faults = {" + formatKinds(union(of(kind)).kinds) + "})");
        }
    }

    private static String formatKinds(Collection<FaultKind> kinds) {
        return kinds.stream().map(kind -> "FaultKind." + kind).collect(Collectors.joining(", "));
    }
}
