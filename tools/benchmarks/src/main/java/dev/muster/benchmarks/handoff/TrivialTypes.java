package dev.muster.benchmarks.handoff;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Entity types that differ only in their names. */
@SuppressWarnings("SameNameButDifferent") // Each entity type has its own requests.
final class TrivialTypes {
    static final List<Type<?>> ALL = List.of(
            new Type<>(T1.class, T1::new, new T1.Touch()),
            new Type<>(T2.class, T2::new, new T2.Touch()),
            new Type<>(T3.class, T3::new, new T3.Touch()),
            new Type<>(T4.class, T4::new, new T4.Touch()),
            new Type<>(T5.class, T5::new, new T5.Touch()),
            new Type<>(T6.class, T6::new, new T6.Touch()),
            new Type<>(T7.class, T7::new, new T7.Touch()),
            new Type<>(T8.class, T8::new, new T8.Touch()),
            new Type<>(T9.class, T9::new, new T9.Touch()),
            new Type<>(T10.class, T10::new, new T10.Touch()),
            new Type<>(T11.class, T11::new, new T11.Touch()),
            new Type<>(T12.class, T12::new, new T12.Touch()),
            new Type<>(T13.class, T13::new, new T13.Touch()),
            new Type<>(T14.class, T14::new, new T14.Touch()),
            new Type<>(T15.class, T15::new, new T15.Touch()),
            new Type<>(T16.class, T16::new, new T16.Touch()),
            new Type<>(T17.class, T17::new, new T17.Touch()),
            new Type<>(T18.class, T18::new, new T18.Touch()),
            new Type<>(T19.class, T19::new, new T19.Touch()),
            new Type<>(T20.class, T20::new, new T20.Touch()),
            new Type<>(T21.class, T21::new, new T21.Touch()),
            new Type<>(T22.class, T22::new, new T22.Touch()),
            new Type<>(T23.class, T23::new, new T23.Touch()),
            new Type<>(T24.class, T24::new, new T24.Touch()));

    private TrivialTypes() {}

    record Type<E extends Entity<E>>(Class<E> entityClass, Supplier<E> factory, Request<E, Void> request) {
        void addTo(Node.Builder builder) {
            builder.entity(entityClass, factory);
        }

        CompletableFuture<Void> ask(Node node, String id) {
            return node.entity(entityClass, id)
                    .ask(request, Duration.ofMinutes(1))
                    .toCompletableFuture();
        }
    }

    static final class T1 extends Entity<T1> {
        record Touch() implements Request<T1, Void> {}

        T1() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T2 extends Entity<T2> {
        record Touch() implements Request<T2, Void> {}

        T2() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T3 extends Entity<T3> {
        record Touch() implements Request<T3, Void> {}

        T3() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T4 extends Entity<T4> {
        record Touch() implements Request<T4, Void> {}

        T4() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T5 extends Entity<T5> {
        record Touch() implements Request<T5, Void> {}

        T5() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T6 extends Entity<T6> {
        record Touch() implements Request<T6, Void> {}

        T6() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T7 extends Entity<T7> {
        record Touch() implements Request<T7, Void> {}

        T7() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T8 extends Entity<T8> {
        record Touch() implements Request<T8, Void> {}

        T8() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T9 extends Entity<T9> {
        record Touch() implements Request<T9, Void> {}

        T9() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T10 extends Entity<T10> {
        record Touch() implements Request<T10, Void> {}

        T10() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T11 extends Entity<T11> {
        record Touch() implements Request<T11, Void> {}

        T11() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T12 extends Entity<T12> {
        record Touch() implements Request<T12, Void> {}

        T12() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T13 extends Entity<T13> {
        record Touch() implements Request<T13, Void> {}

        T13() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T14 extends Entity<T14> {
        record Touch() implements Request<T14, Void> {}

        T14() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T15 extends Entity<T15> {
        record Touch() implements Request<T15, Void> {}

        T15() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T16 extends Entity<T16> {
        record Touch() implements Request<T16, Void> {}

        T16() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T17 extends Entity<T17> {
        record Touch() implements Request<T17, Void> {}

        T17() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T18 extends Entity<T18> {
        record Touch() implements Request<T18, Void> {}

        T18() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T19 extends Entity<T19> {
        record Touch() implements Request<T19, Void> {}

        T19() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T20 extends Entity<T20> {
        record Touch() implements Request<T20, Void> {}

        T20() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T21 extends Entity<T21> {
        record Touch() implements Request<T21, Void> {}

        T21() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T22 extends Entity<T22> {
        record Touch() implements Request<T22, Void> {}

        T22() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T23 extends Entity<T23> {
        record Touch() implements Request<T23, Void> {}

        T23() {
            on(Touch.class, touch -> done());
        }
    }

    static final class T24 extends Entity<T24> {
        record Touch() implements Request<T24, Void> {}

        T24() {
            on(Touch.class, touch -> done());
        }
    }
}
