package dev.muster.runtime.health;

import dev.muster.membership.marker.Internal;
import dev.muster.membership.threads.ApplicationCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The checks that decide whether a node is ready to serve, as reported by {@code /ready} and the metric
 * {@code muster_ready}. A node registers its built-in checks, and an application can add more:
 *
 * <pre>{@code
 * node.readiness().require("cache-warm", () ->
 *         cache.isWarm() ? Optional.empty() : Optional.of("the cache is loading"));
 * }</pre>
 *
 * <p>Every query runs all checks, and waits up to half a second for each. If a check is slower, its previous result
 * counts until the call has taken 10 seconds, and then it fails. This class is thread safe.
 */
public final class Readiness {
    private final List<Check> checks = new CopyOnWriteArrayList<>();

    private final Executor executor;
    private volatile Consumer<BooleanSupplier> onAdded = passes -> {};

    /** Creates an instance without checks, which reports that it is ready. */
    @Internal
    public Readiness(ApplicationCode applicationCode) {
        this.executor = applicationCode.newExecutor("muster-readiness", "A readiness check");
    }

    /**
     * Adds a check. Until it has passed for the first time, the node polls it on one of its own threads, and gets no
     * further shards while another host is ready.
     *
     * @param name a short name in lower case with dashes, such as {@code cache-warm}
     * @param fault returns a description of the problem, or an empty value if the check passes; it runs on a thread
     *     that it may block, and never concurrently with itself
     * @return this instance
     */
    public Readiness require(String name, Supplier<Optional<String>> fault) {
        return requireInline(name, new ApplicationCheck(fault, executor));
    }

    /** Adds one of Muster's own checks, which runs on the thread that calls {@link #faults} and must not block. */
    @Internal
    public Readiness requireInline(String name, Supplier<Optional<String>> fault) {
        Check check = new Check(name, fault);
        checks.add(check);
        onAdded.accept(() -> check.run().isEmpty());
        return this;
    }

    /** Passes each check that is added from now on to the listener, as a test of whether it passes. */
    @Internal
    public void onCheckAdded(Consumer<BooleanSupplier> listener) {
        onAdded = listener;
    }

    /** Returns the names of all checks, in the order in which they were added. */
    public List<String> checks() {
        return checks.stream().map(Check::name).toList();
    }

    /**
     * Runs all checks and returns those that fail; the list is empty if the node is ready. A check that throws
     * counts as failed.
     */
    public List<Fault> faults() {
        return checks.stream().flatMap(check -> check.run().stream()).toList();
    }

    /**
     * A failed readiness check.
     *
     * @param check the name of the check
     * @param detail a human-readable description of the problem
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
