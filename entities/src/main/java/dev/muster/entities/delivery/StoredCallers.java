package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.foundation.request.RequestFingerprint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Stores the {@linkplain RequestFingerprint#separateContext separate contexts} of a record's replies, in their order, as
 * the names of removed reminders after all other entries. A node of 439c92586 ignores these, and drops them when it
 * rewrites the replies. The keys then belong to their principals, as that release has it.
 */
final class StoredCallers {
    private static final String PREFIX = "muster-callers ";

    /** A name has at most 1024 bytes. */
    private static final int REPLIES_PER_ENTRY = 90;

    private StoredCallers() {}

    static boolean areNeededFor(List<StoredReply> replies) {
        for (int index = 0; index < replies.size(); index++) {
            if (contextOf(replies.get(index)) != RequestFingerprint.UNKNOWN) {
                return true;
            }
        }
        return false;
    }

    private static long contextOf(StoredReply reply) {
        RequestFingerprint fingerprint = reply.key().fingerprint();
        return fingerprint == null ? RequestFingerprint.UNKNOWN : fingerprint.separateContext();
    }

    static List<DeliveryEntry> encode(List<StoredReply> replies) {
        if (!areNeededFor(replies)) {
            return List.of();
        }
        List<DeliveryEntry> entries = new ArrayList<>();
        for (int from = 0; from < replies.size(); from += REPLIES_PER_ENTRY) {
            List<StoredReply> part = replies.subList(from, Math.min(replies.size(), from + REPLIES_PER_ENTRY));
            ByteBuffer hashes = ByteBuffer.allocate(part.size() * Long.BYTES);
            part.forEach(reply -> hashes.putLong(contextOf(reply)));
            entries.add(new ReminderRemoved(PREFIX + Base64.getEncoder().encodeToString(hashes.array())));
        }
        return entries;
    }

    /** Moves the contexts from the last entries of a record to its replies. Returns a record without any as it is. */
    static DeliveryRecord decode(DeliveryRecord stored) {
        List<DeliveryEntry> entries = stored.entries();
        int first = entries.size() - (stored.replies().size() + REPLIES_PER_ENTRY - 1) / REPLIES_PER_ENTRY;
        if (first < 0 || first == entries.size()) {
            return stored;
        }
        ByteBuffer hashes = ByteBuffer.allocate(stored.replies().size() * Long.BYTES);
        for (DeliveryEntry entry : entries.subList(first, entries.size())) {
            if (!(entry instanceof ReminderRemoved removal && removal.name().startsWith(PREFIX))
                    || !tryPut(removal.name().substring(PREFIX.length()), hashes)) {
                return stored;
            }
        }

        hashes.rewind();
        List<StoredReply> replies = new ArrayList<>();
        stored.replies().forEach(reply -> replies.add(withContext(reply, hashes.getLong())));
        return new DeliveryRecord(stored.evictedBeforeMillis(), replies, entries.subList(0, first));
    }

    private static boolean tryPut(String text, ByteBuffer hashes) {
        try {
            byte[] bytes = Base64.getDecoder().decode(text);
            boolean fits = bytes.length == Math.min(hashes.remaining(), REPLIES_PER_ENTRY * Long.BYTES);
            if (fits) {
                hashes.put(bytes);
            }
            return fits;
        } catch (IllegalArgumentException nameOfReminder) {
            return false;
        }
    }

    private static StoredReply withContext(StoredReply reply, long context) {
        RequestFingerprint fingerprint = reply.key().fingerprint();
        return fingerprint == null
                ? reply
                : new StoredReply(
                        reply.key().withFingerprint(fingerprint.withSeparateContext(context)),
                        reply.requestName(),
                        reply.repliedAtMillis(),
                        reply.answer());
    }
}
