package dev.muster.runtime.source;

import java.util.Optional;

/**
 * A record that has had no effect, or one of whose messages was rejected.
 *
 * @param id the same for every copy of this letter, so it can serve as an idempotency key
 * @param source the name of the source
 * @param record the original record
 * @param rejectedBy the type and id of the entity that has rejected a message, or empty if the record was unreadable
 * @param reason the message of the {@link UnreadableRecord} or of the rejection
 */
public record DeadLetter(String id, String source, LogRecord record, Optional<String> rejectedBy, String reason) {}
