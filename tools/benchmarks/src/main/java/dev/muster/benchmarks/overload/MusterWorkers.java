package dev.muster.benchmarks.overload;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.runtime.Node;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Muster's entities, with their default settings. */
public final class MusterWorkers implements Workers {
    private final Node node;

    MusterWorkers(BenchNodeConfig nodeConfig, Computation computation) {
        node = Node.named("bench")
                .host(nodeConfig.endpoint().host())
                .port(nodeConfig.endpoint().port())
                .seeds(nodeConfig.seed().address())
                .shards(nodeConfig.shards())
                .data(nodeConfig.dataDirectory())
                .entity(Worker.class, () -> new Worker(computation))
                .start();
    }

    @Override
    public CompletionStage<Long> ask(String id, int generation, Duration timeout) {
        return node.entity(Worker.class, id).ask(new Worker.Compute(generation), timeout);
    }

    @Override
    public boolean isRetryable(Throwable failure) {
        return failure instanceof AskTimeout || failure instanceof Overloaded;
    }

    /** An entity that stores nothing. */
    @Wire("Worker")
    public static final class Worker extends Entity<Worker> {
        /** Runs the computation and returns its result. */
        public record Compute(int generation) implements Request<Worker, Long> {}

        Worker(Computation computation) {
            on(Compute.class, compute -> reply(computation.run(compute.generation())));
        }
    }
}
