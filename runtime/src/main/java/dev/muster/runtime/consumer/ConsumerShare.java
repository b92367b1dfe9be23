package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.Target.Outcome;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps one share of a consumer at work, on one node at a time, as any entity is:
 *
 * <pre>
 *   opens the log --&gt; reads --&gt; handles --&gt; reads ...
 *        ^              |          |
 *        +-- a pause that grows ---+  when something fails
 * </pre>
 *
 * <p>While it is paused it reads ahead, so that it knows how far it is behind, and handles nothing.
 */
@Wire("muster-consumer")
final class ConsumerShare extends DurableEntity<ConsumerShare, ConsumerShare.Progress> {
    private static final Logger LOG = OneLineLogger.of(ConsumerShare.class);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);
    private static final int MOST_DOUBLINGS = 10;
    private static final Duration BETWEEN_REPORTS = Duration.ofSeconds(10);
    /** After so many reports at one event, a minute, people want to know. It is not given up: its function may still be at work. */
    private static final int REPORTS_UNTIL_OVERDUE = 6;

    private static final String TRY_AGAIN = "try again";

    /**
     * What is stored.
     *
     * @param offset up to where events are handled, unless the target keeps that itself
     * @param run how often it was set back
     */
    @Wire("Progress")
    record Progress(String offset, long run, boolean isPaused) {
        Progress at(String reached) {
            return new Progress(reached, run, isPaused);
        }

        Progress paused(boolean value) {
            return new Progress(offset, run, value);
        }

        Progress setBack() {
            return new Progress(EventOffset.START.text(), run + 1, isPaused);
        }
    }

    /**
     * How it is doing.
     *
     * @param waitingSince when the event was stored that is to be handled next; none if there is none
     * @param failure why that failed last; none if it has not
     */
    @Wire("Report")
    record Report(boolean isPaused, Optional<Instant> waitingSince, Optional<String> failure) {
        /** For how long the next event has waited. Clocks may differ. */
        Duration lag(Instant now) {
            Duration waited = Duration.between(waitingSince.orElse(now), now);
            return waited.isNegative() ? Duration.ZERO : waited;
        }
    }

    /** Whatever is sent to a share. */
    sealed interface Command<R> extends Request<ConsumerShare, R> {}

    /** Brings it into memory, where it stays. */
    record Wake() implements Command<Void> {}

    /** Has it handle nothing more; see {@link Rest}. */
    record Pause() implements Command<Void> {}

    /** Is answered when nothing is being handled. */
    record Rest() implements Command<Void> {}

    record Resume() implements Command<Void> {}

    /** Sets it back to the start, while it is paused and at rest. */
    record SetBack() implements Command<Void> {}

    record GetReport() implements Command<Report> {}

    /** Events were read. */
    record Read(long attempt, Instant firstStoredAt) implements Command<Void> {}

    /** They were handled, or some. */
    record Handled(long attempt, Optional<String> reached, Optional<String> failure) implements Command<Void> {}

    /** Events could not be read. */
    record Failed(long attempt, String reason) implements Command<Void> {}

    record TryAgain() implements Command<Void> {}

    record TellReport() implements Command<Void> {}

    private final Consumers consumers;
    private final Waiting<Void> restless = new Waiting<>();
    private @Nullable ShareReader<?> reader;
    /** Tells what comes from the present reader from what comes from others, also those of an instance before this one. */
    private long attempt;

    private boolean hasRead;
    private boolean isHandling;
    private int failures;
    private @Nullable String failure;
    private @Nullable Instant waitingSince;
    /** The key of the event that was being handled at the last report, and at how many before. */
    private @Nullable String watched;

    private int reportsAtWatched;

    ConsumerShare(Consumers consumers) {
        super(new Progress(EventOffset.START.text(), 1, false));
        this.consumers = consumers;
        on(Wake.class, wake -> done());
        on(Pause.class, pause -> save(state().paused(true)).thenDone());
        on(Rest.class, rest -> isHandling ? replyLater(restless) : done());
        on(Resume.class, resume -> {
            handle(false);
            return save(state().paused(false)).thenDone();
        });
        on(SetBack.class, setBack -> setBack());
        on(GetReport.class, get -> reply(report()));
        on(Read.class, this::read);
        on(Handled.class, this::handled);
        on(Failed.class, failed -> {
            if (failed.attempt() == attempt) {
                pauseAfter(failed.reason());
            }
            return done();
        });
        on(TryAgain.class, again -> {
            open(state());
            return done();
        });
        on(TellReport.class, tell -> {
            watch();
            consumers.reported(id(), report());
            return done();
        });
    }

    @Override
    protected void onActivate() {
        open(state());
        timers().every("report", BETWEEN_REPORTS, new TellReport());
    }

    @Override
    protected void onPassivate() {
        consumers.left(id());
    }

    /** Reads from there, with a reader of its own. Nothing is being handled. */
    private void open(Progress from) {
        timers().cancel(TRY_AGAIN);
        attempt = consumers.nextAttempt();
        hasRead = false;
        reader = consumers.reader(id(), from);
        if (reader == null) {
            consumers.misses(id());
            tryLater("this node was started without this consumer; all nodes must have the same");
        } else {
            next(reader);
        }
    }

    private void next(ShareReader<?> from) {
        long now = attempt;
        pipe(from.read(), time -> new Read(now, time), failed -> new Failed(now, text(failed)));
    }

    private Effect<Void> read(Read events) {
        if (events.attempt() == attempt) {
            hasRead = true;
            waitingSince = events.firstStoredAt();
            handle(state().isPaused());
        }
        return done();
    }

    private void handle(boolean isPaused) {
        if (reader != null && hasRead && !isHandling && !isPaused) {
            isHandling = true;
            long now = attempt;
            pipe(
                    reader.handle(),
                    outcome -> handled(now, outcome),
                    failed -> new Handled(now, Optional.empty(), Optional.of(text(failed))));
        }
        consumers.reported(id(), report());
    }

    private static Handled handled(long attempt, Outcome outcome) {
        return new Handled(
                attempt,
                Optional.ofNullable(outcome.reached()).map(EventOffset::text),
                Optional.ofNullable(outcome.failure()).map(ConsumerShare::text));
    }

    private Effect<Void> handled(Handled events) {
        if (events.attempt() != attempt) {
            return done();
        }
        isHandling = false;
        hasRead = false;
        watch();
        restless.replyAll(null);
        if (events.failure().isPresent()) {
            failures = events.reached().isPresent() ? 0 : failures;
            pauseAfter(events.failure().get());
        } else {
            failures = 0;
            failure = null;
            waitingSince = null;
            if (reader != null) {
                next(reader);
            }
        }
        consumers.reported(id(), report());
        return events.reached().isPresent()
                ? save(state().at(events.reached().get())).thenDone()
                : done();
    }

    private Effect<Void> setBack() {
        if (!state().isPaused() || isHandling) {
            return reject("only a consumer that is paused can be set back");
        }
        Progress start = state().setBack();
        failures = 0;
        failure = null;
        open(start);
        return save(start).thenDone();
    }

    private void pauseAfter(String reason) {
        if (!reason.equals(failure)) {
            LOG.warn("The consumer [{}] stands still, and tries again: [{}]", id(), reason);
        }
        tryLater(reason);
    }

    private void tryLater(String reason) {
        failure = reason;
        attempt = 0;
        hasRead = false;
        reader = null;
        consumers.close(id());
        Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.min(failures, MOST_DOUBLINGS));
        failures++;
        timers().after(TRY_AGAIN, pause.compareTo(LONGEST_PAUSE) < 0 ? pause : LONGEST_PAUSE, new TryAgain());
        consumers.reported(id(), report());
    }

    private void watch() {
        String event = isHandling && reader != null ? reader.inHand() : null;
        reportsAtWatched = event != null && event.equals(watched) ? reportsAtWatched + 1 : 0;
        watched = event;
        if (reportsAtWatched == REPORTS_UNTIL_OVERDUE) {
            LOG.warn("The consumer [{}] stands still: [{}]", id(), overdue());
        }
    }

    private String overdue() {
        return "it has been at the event [" + watched + "] for more than a minute: its function blocks or has returned"
                + " a stage that does not complete, or its database does not answer";
    }

    private Report report() {
        String trouble = reportsAtWatched < REPORTS_UNTIL_OVERDUE ? failure : overdue();
        return new Report(state().isPaused(), Optional.ofNullable(waitingSince), Optional.ofNullable(trouble));
    }

    private static String text(Throwable failure) {
        return failure.getMessage() == null ? failure.getClass().getName() : failure.toString();
    }
}
