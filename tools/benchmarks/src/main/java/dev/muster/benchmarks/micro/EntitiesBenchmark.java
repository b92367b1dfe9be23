package dev.muster.benchmarks.micro;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Outcome;
import dev.muster.sharding.Request;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/**
 * Measures a remote request without the network: the request is encoded, decoded and handled, and its reply is encoded
 * and decoded.
 */
@State(Scope.Thread)
public class EntitiesBenchmark {
    private final EntityKit<Sum> sum = EntityKit.of(Sum::new, "sum");
    private final Sum.Add request = new Sum.Add(1, 1_000_000);

    /** Handles a request with a 16-byte payload and replies with the total. */
    @Benchmark
    public Outcome<Long> musterAnswersRequest() {
        return sum.ask(request);
    }

    /** An entity that keeps a running total. */
    public static final class Sum extends Entity<Sum> {
        private long total;

        /** Adds the amount to the total. The sequence number only pads the payload. */
        public record Add(long amount, long sequence) implements Request<Sum, Long> {}

        Sum() {
            on(Add.class, add -> reply(total += add.amount()));
        }
    }
}
