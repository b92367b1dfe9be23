package dev.muster.benchmarks.reminders;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/** An event-sourced entity that counts how often its reminder has fired. */
public final class Alarm extends EventSourcedEntity<Alarm, Integer, Alarm.Changed> {
    /** Receives one permit for each reminder that fires in this JVM. */
    static final Semaphore RINGS = new Semaphore(0);

    /** Stores an event and sets the reminder. */
    public record Arm(long delayMillis) implements Request<Alarm, Void> {}

    /** Stores the same event without a reminder. */
    public record Touch() implements Request<Alarm, Void> {}

    /** The reminder's request, which stores an event. */
    public record Ring() implements Request<Alarm, Void> {}

    /** The only event. */
    public record Changed(int rings) {}

    /** Creates an alarm that has not rung. */
    public Alarm() {
        super(0);
        on(Touch.class, touch -> persist(new Changed(0)).thenDone());
        on(
                Arm.class,
                arm -> persist(new Changed(0))
                        .remind("ring", Duration.ofMillis(arm.delayMillis()), new Ring())
                        .thenDone());
        on(
                Ring.class,
                ring -> persist(new Changed(1))
                        .thenRun(rings -> RINGS.release())
                        .thenDone());
    }

    @Override
    protected Integer apply(Integer rings, Changed changed) {
        return rings + changed.rings();
    }
}
