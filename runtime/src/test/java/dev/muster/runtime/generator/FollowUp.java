package dev.muster.runtime.generator;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Something that a handler requests in addition to its write and its reply. */
sealed interface FollowUp {
    /**
     * An outbox message.
     *
     * @param response what the sender's reply and rejection handlers do; null if it has none for this message
     * @param isBulky whether two such messages fill an outbox
     */
    record Send(Address to, Action action, @Nullable Action response, boolean isBulky) implements FollowUp {}

    record StartWorkflow(String id) implements FollowUp {}

    /** A reminder, which repeats every minute if the delay is null. */
    record Remind(String name, @Nullable Duration delay, Action action) implements FollowUp {}

    record CancelReminder(String name) implements FollowUp {}

    record Tell(Address to, Action action) implements FollowUp {}

    /** The work of a deferring handler: a timer or a pipe whose handler performs the action and gives the reply. */
    record Completion(Duration delay, boolean isPiped, boolean repliesAfterCommit, Action action) implements FollowUp {}

    record Timer(Duration delay, Action action) implements FollowUp {}

    record Pipe(Duration delay, Action action) implements FollowUp {}

    /** Requests a tell, a timer or a pipe from within {@code thenRun}. */
    record ThenRun(FollowUp followUp) implements FollowUp {}
}
