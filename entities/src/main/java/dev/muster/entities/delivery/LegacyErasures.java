package dev.muster.entities.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.entities.delivery.DeliveryEntry.LegacyErasure;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * What one entity has stored about waiting erasures under the releases up to bd94942b2. Nothing adds to it anymore.
 *
 * <ul>
 *   <li>An <em>overtaken</em> message or reminder must not erase the entity, because a later write has been acknowledged.
 *   <li>A <em>confirmed</em> outbox message may have erased its receiver, which has then kept no record of it.
 * </ul>
 *
 * <p>Not thread safe; a {@link DeliveryState} owns it.
 */
@Pure
public final class LegacyErasures {
    /** The code with which those releases have promised to reject an overtaken message. */
    public static final String OVERTAKEN_CODE = "erasure-overtaken";

    private final List<LegacyErasure> entries = new ArrayList<>();

    LegacyErasures() {}

    void apply(LegacyErasure entry) {
        entries.removeIf(earlier -> earlier.isConfirmed() == entry.isConfirmed() && earlier.number() == entry.number());
        if (entry.isConfirmed() || entry.inputId() != 0) {
            entries.add(entry);
        }
    }

    public boolean isConfirmed(long messageNumber) {
        return entries.contains(LegacyErasure.confirmed(messageNumber));
    }

    /** Returns the entry that ends the mark of an overtaken message, or null if it has none. */
    public @Nullable LegacyErasure findOvertaken(OutboxMessageKey key) {
        return findOvertaken(hash("message " + key.origin().generation() + " " + key.number()));
    }

    /** Returns the same for a reminder. */
    public @Nullable LegacyErasure findOvertaken(Reminder due) {
        return findOvertaken(
                LegacyReply.isStoredIn(due)
                        ? hash(due.name())
                        : hash("reminder " + due.dueMillis() + " " + due.name()) | 1);
    }

    private @Nullable LegacyErasure findOvertaken(long inputId) {
        return entries.stream()
                .filter(entry -> !entry.isConfirmed() && entry.inputId() == inputId)
                .findFirst()
                .map(entry -> LegacyErasure.overtaken(entry.number(), 0))
                .orElse(null);
    }

    /** Returns the entries that still matter. Only the confirmed ones outlast an erasure. */
    List<LegacyErasure> entriesFor(@Nullable Outbox outbox, boolean withOvertaken) {
        return entries.stream()
                .filter(entry -> entry.isConfirmed()
                        ? outbox != null && !outbox.isSettled(outbox.generationId(), entry.number())
                        : withOvertaken)
                .toList();
    }

    private static long hash(String name) {
        return (hash(new CRC32(), name) << Integer.SIZE | hash(new CRC32C(), name)) & ~1L;
    }

    private static long hash(Checksum checksum, String name) {
        checksum.update(name.getBytes(UTF_8));
        return checksum.getValue();
    }
}
