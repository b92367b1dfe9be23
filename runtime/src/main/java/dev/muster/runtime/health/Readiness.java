package dev.muster.runtime.health;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** The conditions under which a node can serve, asked anew each time. Any thread may add and ask. */
public final class Readiness {
    private final List<Check> checks = new CopyOnWriteArrayList<>();

    /** No conditions: ready. */
    public Readiness() {}

    /**
     * Adds a condition.
     *
     * @param name a short name in lower case with dashes
     * @param fault says what is wrong, or nothing if all is well; must be quick
     */
    public Readiness require(String name, Supplier<Optional<String>> fault) {
        checks.add(new Check(name, fault));
        return this;
    }

    /** The names of all conditions. */
    public List<String> checks() {
        return checks.stream().map(Check::name).toList();
    }

    /** What keeps the node from serving; empty if it is ready. A check that throws has failed. */
    public List<Fault> faults() {
        return checks.stream().flatMap(check -> check.run().stream()).toList();
    }

    /**
     * One failing condition.
     *
     * @param check the condition's name
     * @param detail what is wrong, for people
     */
    public record Fault(String check, String detail) {}

    private record Check(String name, Supplier<Optional<String>> fault) {
        Optional<Fault> run() {
            try {
                return fault.get().map(detail -> new Fault(name, detail));
            } catch (RuntimeException e) {
                return Optional.of(new Fault(name, e.toString()));
            }
        }
    }
}
