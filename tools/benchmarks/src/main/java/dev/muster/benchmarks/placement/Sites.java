package dev.muster.benchmarks.placement;

import dev.muster.sharding.Entity;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.util.concurrent.CompletionStage;

/** A gateway and its sensors, once with a placement key and once without. A request belongs to one class. */
final class Sites {
    private Sites() {}

    @PlacementKey(group = "site", separator = "/")
    static final class KeyedSensor extends Entity<KeyedSensor> {
        record KeyedRead() implements Request<KeyedSensor, Long> {}

        KeyedSensor() {
            on(KeyedRead.class, read -> reply(1L));
        }
    }

    @PlacementKey(group = "site")
    static final class KeyedGateway extends Entity<KeyedGateway> {
        private final Waiting<Long> callers = new Waiting<>();

        record KeyedSurvey() implements Request<KeyedGateway, Long> {}

        record KeyedSurveyed(long sum) implements Request<KeyedGateway, Void> {}

        KeyedGateway() {
            on(KeyedSurvey.class, survey -> {
                pipe(read("/1").thenCombine(read("/2"), Long::sum), KeyedSurveyed::new);
                return replyLater(callers);
            });
            on(KeyedSurveyed.class, surveyed -> {
                callers.replyAll(surveyed.sum());
                return done();
            });
        }

        private CompletionStage<Long> read(String sensor) {
            return entity(KeyedSensor.class, id() + sensor).ask(new KeyedSensor.KeyedRead());
        }
    }

    static final class Sensor extends Entity<Sensor> {
        record Read() implements Request<Sensor, Long> {}

        Sensor() {
            on(Read.class, read -> reply(1L));
        }
    }

    static final class Gateway extends Entity<Gateway> {
        private final Waiting<Long> callers = new Waiting<>();

        record Survey() implements Request<Gateway, Long> {}

        record Surveyed(long sum) implements Request<Gateway, Void> {}

        Gateway() {
            on(Survey.class, survey -> {
                pipe(read("/1").thenCombine(read("/2"), Long::sum), Surveyed::new);
                return replyLater(callers);
            });
            on(Surveyed.class, surveyed -> {
                callers.replyAll(surveyed.sum());
                return done();
            });
        }

        private CompletionStage<Long> read(String sensor) {
            return entity(Sensor.class, id() + sensor).ask(new Sensor.Read());
        }
    }
}
