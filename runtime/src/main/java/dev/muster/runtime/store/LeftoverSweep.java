package dev.muster.runtime.store;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.store.Erasures;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Goes through the store in small steps, and removes the data that erasures have left behind without listing it. Only
 * earlier releases and PostgreSQL's schema version 1 leave such data. A node can still run on that schema, so the
 * sweep is repeated every week.
 *
 * <p>The progress is a durable state, so that restarts neither repeat a sweep nor keep a long one from ending. Its text
 * is {@code at <position>} or {@code done <time>}. Steps must not overlap.
 */
final class LeftoverSweep {
    static final String PROGRESS_ID = "$erasures|sweep";
    static final Duration INTERVAL = Duration.ofDays(7);
    static final Duration STEP_PAUSE = Duration.ofMillis(500);
    static final int STEPS_PER_CHECKPOINT = 100;

    private static final Logger LOG = OneLineLogger.of(LeftoverSweep.class);
    private static final String RUNNING_PREFIX = "at ";
    private static final String DONE_PREFIX = "done ";

    /** The id of Pekko's serializer for strings. */
    private static final int STRING_SERIALIZER_ID = 20;

    private final Erasures erasures;
    private final States states;
    private final Clock clock;

    /** A sweep that this node is running. */
    private record Run(StateFence fence, long revision, Optional<String> position, long steps, long cleaned) {}

    private volatile @Nullable Run run;

    LeftoverSweep(Erasures erasures, States states, Clock clock) {
        this.erasures = erasures;
        this.states = states;
        this.clock = clock;
    }

    /** Takes the next step, if one is due, and returns the delay before the one after it. */
    CompletableFuture<Duration> step() {
        Run current = run;
        return current == null ? states.acquireFence(PROGRESS_ID).thenApply(this::resume) : advance(current);
    }

    private Duration resume(States.FencedState stored) {
        byte[] bytes = stored.state().bytes();
        String progress = bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8);
        Duration remaining = timeUntilNextSweep(progress);
        if (!remaining.isZero()) {
            return remaining;
        }
        Optional<String> position = Optional.of(progress)
                .filter(text -> text.startsWith(RUNNING_PREFIX))
                .map(text -> text.substring(RUNNING_PREFIX.length()));
        run = new Run(stored.fence(), stored.fence().revision(), position, 0, 0);
        return Duration.ZERO;
    }

    /** A time in the future comes from a wrong clock, and must not postpone the sweep. */
    private Duration timeUntilNextSweep(String progress) {
        if (!progress.startsWith(DONE_PREFIX)) {
            return Duration.ZERO;
        }
        try {
            Instant doneAt = Instant.parse(progress.substring(DONE_PREFIX.length()));
            Duration age = Duration.between(doneAt, clock.instant()).abs();
            return age.compareTo(INTERVAL) < 0 ? INTERVAL.minus(age) : Duration.ZERO;
        } catch (DateTimeParseException damaged) {
            return Duration.ZERO;
        }
    }

    private CompletableFuture<Duration> advance(Run current) {
        return erasures.sweep(current.position())
                .thenCompose(step -> {
                    Run next = new Run(
                            current.fence(),
                            current.revision(),
                            step.next(),
                            current.steps() + 1,
                            current.cleaned() + step.cleaned());
                    if (step.next().isEmpty()) {
                        return finish(next);
                    }
                    run = next;
                    return next.steps() % STEPS_PER_CHECKPOINT == 0
                            ? checkpoint(next)
                            : CompletableFuture.completedFuture(STEP_PAUSE);
                })
                .whenComplete((delay, failure) -> {
                    // The position may be that of another kind of store, from which this one was copied.
                    if (failure != null && ErasureJobs.unwrap(failure) instanceof IllegalArgumentException) {
                        run = new Run(current.fence(), current.revision(), Optional.empty(), 0, current.cleaned());
                    }
                });
    }

    private CompletableFuture<Duration> checkpoint(Run current) {
        return store(current, RUNNING_PREFIX + current.position().orElseThrow()).thenApply(stored -> {
            run = new Run(
                    current.fence(), current.revision() + 1, current.position(), current.steps(), current.cleaned());
            return STEP_PAUSE;
        });
    }

    private CompletableFuture<Duration> finish(Run ended) {
        if (ended.cleaned() > 0) {
            LOG.info("Removed the leftovers of interrupted erasures and deletions of {} entities", ended.cleaned());
        }
        return store(ended, DONE_PREFIX + clock.instant()).thenApply(stored -> INTERVAL);
    }

    /** Ends this node's run, so that the next step reads the progress again if the write fails. */
    private CompletableFuture<?> store(Run current, String progress) {
        run = null;
        SerializedValue text = new SerializedValue(STRING_SERIALIZER_ID, "", progress.getBytes(StandardCharsets.UTF_8));
        return states.write(PROGRESS_ID, current.fence(), current.revision() + 1, text);
    }
}
