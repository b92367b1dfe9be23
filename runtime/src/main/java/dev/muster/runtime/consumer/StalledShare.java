package dev.muster.runtime.consumer;

import java.time.Instant;
import java.util.Optional;

/**
 * A share (partition) of a consumer that makes no progress, because a step keeps failing or has been running for more
 * than a minute. Returned by {@link EventConsumer#stalledShares}. Immutable.
 *
 * <p>The time and the number of attempts are kept in memory, so they start again when the share moves or restarts.
 *
 * @param consumer the consumer's name
 * @param share the share's number, from 0 to 15
 * @param event the event at which the share is stalled; empty if it cannot read its offset or the event log, or if a
 *     receiver's {@code checkRequests} refuses a message, which holds up only that source entity's messages to it
 * @param since when the first of the attempts failed, or when the call that hangs began
 * @param attempts the number of attempts so far
 * @param reason why the last attempt failed
 */
public record StalledShare(
        String consumer, int share, Optional<EventRef> event, Instant since, int attempts, String reason) {}
