package dev.muster.benchmarks.handoff;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Entity types that differ only in their names. */
final class TrivialTypes {
    static final List<Type<?>> ALL = List.of(
            new Type<>(T1.class, T1::new),
            new Type<>(T2.class, T2::new),
            new Type<>(T3.class, T3::new),
            new Type<>(T4.class, T4::new),
            new Type<>(T5.class, T5::new),
            new Type<>(T6.class, T6::new),
            new Type<>(T7.class, T7::new),
            new Type<>(T8.class, T8::new),
            new Type<>(T9.class, T9::new),
            new Type<>(T10.class, T10::new),
            new Type<>(T11.class, T11::new),
            new Type<>(T12.class, T12::new),
            new Type<>(T13.class, T13::new),
            new Type<>(T14.class, T14::new),
            new Type<>(T15.class, T15::new),
            new Type<>(T16.class, T16::new),
            new Type<>(T17.class, T17::new),
            new Type<>(T18.class, T18::new),
            new Type<>(T19.class, T19::new),
            new Type<>(T20.class, T20::new),
            new Type<>(T21.class, T21::new),
            new Type<>(T22.class, T22::new),
            new Type<>(T23.class, T23::new),
            new Type<>(T24.class, T24::new));

    private TrivialTypes() {}

    record Type<E extends Entity<E>>(Class<E> entityClass, Supplier<E> factory) {
        void addTo(Node.Builder builder) {
            builder.entity(entityClass, factory);
        }

        CompletableFuture<Void> ask(Node node, String id) {
            return node.entity(entityClass, id)
                    .ask(new Touch<E>(), Duration.ofMinutes(1))
                    .toCompletableFuture();
        }
    }

    record Touch<E extends Entity<E>>() implements Request<E, Void> {}

    abstract static class Trivial<E extends Trivial<E>> extends Entity<E> {
        @SuppressWarnings("unchecked") // The request has no component that depends on E.
        Trivial() {
            on((Class<Touch<E>>) (Class<?>) Touch.class, touch -> done());
        }
    }

    static final class T1 extends Trivial<T1> {}

    static final class T2 extends Trivial<T2> {}

    static final class T3 extends Trivial<T3> {}

    static final class T4 extends Trivial<T4> {}

    static final class T5 extends Trivial<T5> {}

    static final class T6 extends Trivial<T6> {}

    static final class T7 extends Trivial<T7> {}

    static final class T8 extends Trivial<T8> {}

    static final class T9 extends Trivial<T9> {}

    static final class T10 extends Trivial<T10> {}

    static final class T11 extends Trivial<T11> {}

    static final class T12 extends Trivial<T12> {}

    static final class T13 extends Trivial<T13> {}

    static final class T14 extends Trivial<T14> {}

    static final class T15 extends Trivial<T15> {}

    static final class T16 extends Trivial<T16> {}

    static final class T17 extends Trivial<T17> {}

    static final class T18 extends Trivial<T18> {}

    static final class T19 extends Trivial<T19> {}

    static final class T20 extends Trivial<T20> {}

    static final class T21 extends Trivial<T21> {}

    static final class T22 extends Trivial<T22> {}

    static final class T23 extends Trivial<T23> {}

    static final class T24 extends Trivial<T24> {}
}
