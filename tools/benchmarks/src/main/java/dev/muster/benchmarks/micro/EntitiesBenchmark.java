package dev.muster.benchmarks.micro;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Outcome;
import dev.muster.sharding.Request;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** All that happens to a request from another node but its way: it is written, read and handled, and so is its reply. */
@State(Scope.Thread)
public class EntitiesBenchmark {
    private final EntityKit<Sum> sum = EntityKit.of(Sum::new, "sum");
    private final Sum.Add request = new Sum.Add(1, 1_000_000);

    /** Sixteen bytes that are counted and answered with the total. */
    @Benchmark
    public Outcome<Long> musterAnswersRequest() {
        return sum.ask(request);
    }

    /** An entity that adds. */
    public static final class Sum extends Entity<Sum> {
        private long total;

        /** Adds an amount, which counts for nothing else. */
        public record Add(long amount, long sequence) implements Request<Sum, Long> {}

        Sum() {
            on(Add.class, add -> reply(total += add.amount()));
        }
    }
}
