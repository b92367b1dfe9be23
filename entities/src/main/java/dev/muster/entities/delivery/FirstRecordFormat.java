package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.legacy.EmbeddedFingerprint;
import dev.muster.membership.legacy.ReminderMark;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link DeliveryRecord} from a frame of version 1, which the releases up to bd94942b2 have stored. That format had no
 * extensions, so later additions are a {@link ReminderMark} or an {@link EmbeddedFingerprint}.
 */
public final class FirstRecordFormat {
    /** A prefix with a trace context, which the entry to which it belongs follows. */
    private static final int TRACED = 9;

    /** Precedes the mark with a request context. No application can use the empty name. */
    private static final ReminderRemoved BEFORE_CONTEXT = new ReminderRemoved("");

    private FirstRecordFormat() {}

    /** Reads the variant that ends after the replies. */
    public static DeliveryRecord readReplies(FrameReader in) {
        return new DeliveryRecord(
                in.readZigzag(),
                in.readList(
                        DeliveryRecordCodec.MAX_ITEMS,
                        DeliveryRecordCodec.MIN_REPLY_BYTES,
                        FirstRecordFormat::readReply),
                List.of());
    }

    /** Reads the changes of one write, or the replies of an archive. */
    public static DeliveryRecord readChanges(FrameReader in) {
        DeliveryRecord replies = readReplies(in);
        List<DeliveryEntry> stored = in.readList(
                DeliveryRecordCodec.MAX_ITEMS, DeliveryRecordCodec.MIN_ENTRY_BYTES, FirstRecordFormat::readEntry);
        List<StoredReply> withCallers = takeCallers(replies.replies(), stored);
        List<DeliveryEntry> entries = new ArrayList<>();
        for (Iterator<DeliveryEntry> rest = stored.iterator(); rest.hasNext(); ) {
            DeliveryEntry entry = rest.next();
            entries.add(entry.equals(BEFORE_CONTEXT) ? takeEntryWithContext(rest) : unmask(entry));
        }
        entries.removeIf(entry ->
                markOf(entry) instanceof ReminderMark.PipeRestart || markOf(entry) instanceof ReminderMark.SentAsks);
        return new DeliveryRecord(replies.evictedBeforeMillis(), withCallers, entries);
    }

    /** Reads the record of a snapshot or a durable state, in which every removal of a reminder is a mark. */
    public static DeliveryRecord readWhole(FrameReader in) {
        DeliveryRecord stored = readChanges(in);
        Extensions extensions = Extensions.NONE;
        List<DeliveryEntry> entries = new ArrayList<>();
        List<ReminderMark.EventCount> counts = new ArrayList<>();
        for (DeliveryEntry entry : stored.entries()) {
            ReminderMark mark = markOf(entry);
            if (mark instanceof ReminderMark.Erased erased) {
                extensions = extensions.with(
                        Extension.required(DeliveryRecord.ERASED_AT, out -> out.writeVarint(erased.sequenceNr())));
            } else if (mark instanceof ReminderMark.EventCount count) {
                counts.add(count);
            } else {
                entries.add(entry);
            }
        }
        if (!counts.isEmpty()) {
            extensions = extensions.with(Extension.optional(
                    DeliveryRecord.EVENT_COUNTS,
                    out -> counts.forEach(
                            count -> out.writeVarint(count.sequenceNr()).writeVarint(count.events()))));
        }
        return new DeliveryRecord(stored.evictedBeforeMillis(), stored.replies(), entries, extensions);
    }

    private static StoredReply readReply(FrameReader in) {
        IdempotencyKey key = WireFields.readKeyWithoutFingerprint(in);
        String requestName = WireFields.readName(in);
        long repliedAtMillis = in.readZigzag();
        EncodedReply stored = WireFields.readReplyWithoutExtensions(in);
        boolean isSuccess = stored.status() == ReplyStatus.SUCCESS;
        EmbeddedFingerprint embedded = isSuccess
                ? EmbeddedFingerprint.inText(stored.text())
                : EmbeddedFingerprint.inValue(stored.value().bytes());
        if (embedded == null) {
            return new StoredReply(key, requestName, repliedAtMillis, stored);
        }
        EncodedReply answer = isSuccess
                ? EncodedReply.success(stored.value())
                : new EncodedReply(
                        stored.status(),
                        stored.text(),
                        new Cbor(Arrays.copyOf(stored.value().bytes(), embedded.codeBytes())));
        return new StoredReply(key.withFingerprint(toFingerprint(embedded)), requestName, repliedAtMillis, answer);
    }

    private static RequestFingerprint toFingerprint(EmbeddedFingerprint embedded) {
        RequestFingerprint content = new RequestFingerprint(
                new RequestFingerprint.Hash(embedded.bodyVersion(), embedded.bodyContent()),
                new RequestFingerprint.Hash(embedded.valueVersion(), embedded.valueContent()));
        return embedded.caller() < 0 ? content.withPrincipal(embedded.caller()) : content.withSender(embedded.caller());
    }

    private static DeliveryEntry readEntry(FrameReader in) {
        int kind = (int) in.readVarintAtMost(TRACED);
        if (kind == TRACED) {
            String trace = WireFields.readTrace(in);
            return DeliveryRecordCodec.readFields((int) in.readVarintAtMost(TRACED), in)
                    .withTraceContext(trace);
        }
        return kind == DeliveryRecordCodec.INCOMING
                ? new HandledMessage(
                        WireFields.readOrigin(in), in.readVarint(), WireFields.readReplyWithoutExtensions(in))
                : DeliveryRecordCodec.readFields(kind, in);
    }

    /** Removes the last entries if they have a caller for each reply, and returns the replies with their callers. */
    private static List<StoredReply> takeCallers(List<StoredReply> replies, List<DeliveryEntry> entries) {
        int perMark = ReminderMark.Callers.REPLIES_PER_MARK;
        List<DeliveryEntry> marks =
                entries.subList(Math.max(0, entries.size() - (replies.size() + perMark - 1) / perMark), entries.size());
        List<Long> contexts = new ArrayList<>();
        for (DeliveryEntry entry : marks) {
            if (markOf(entry) instanceof ReminderMark.Callers callers) {
                contexts.addAll(callers.contexts());
            }
        }
        if (contexts.size() != replies.size()) {
            return replies;
        }
        marks.clear();
        List<StoredReply> withCallers = new ArrayList<>();
        for (StoredReply reply : replies) {
            RequestFingerprint fingerprint = reply.key().fingerprint();
            IdempotencyKey key = fingerprint == null
                    ? reply.key()
                    : reply.key().withFingerprint(fingerprint.withSeparateContext(contexts.get(withCallers.size())));
            withCallers.add(new StoredReply(key, reply.requestName(), reply.repliedAtMillis(), reply.answer()));
        }
        return withCallers;
    }

    private static DeliveryEntry takeEntryWithContext(Iterator<DeliveryEntry> rest) {
        ReminderMark mark = rest.hasNext() ? markOf(rest.next()) : null;
        if (mark instanceof ReminderMark.ProcessContext context) {
            return new DeliveryEntry.ProcessContext(ContextText.decode(context.text()));
        } else if (mark instanceof ReminderMark.Context context && rest.hasNext()) {
            return rest.next().withContext(ContextText.decode(context.text()));
        }
        throw new MalformedFrameException("incomplete request context");
    }

    private static DeliveryEntry unmask(DeliveryEntry entry) {
        ReminderMark mark = markOf(entry);
        if (mark instanceof ReminderMark.Archive archive) {
            UUID secret = archive.secret();
            ArchiveHead head = secret == null
                    ? null
                    : ArchiveHead.inFirstFormat(secret, archive.blockNumber(), archive.latestFirstTriedMillis());
            return new RepliesArchived(
                    archive.lostBeforeMillis(), head, archive.lastKey(), archive.lastRepliedAtMillis());
        }
        if (mark instanceof ReminderMark.Erasing erasing) {
            return DeliveryEntry.LegacyErasure.confirmed(erasing.number());
        }
        if (mark instanceof ReminderMark.Waiting waiting) { // Only a message or a reminder has no expiry.
            boolean isRefused = waiting.isOvertaken() && waiting.expiresAtMillis() == Long.MAX_VALUE;
            return DeliveryEntry.LegacyErasure.overtaken(waiting.number(), isRefused ? waiting.id() : 0);
        }
        return mark instanceof ReminderMark.PipeEpoch epoch ? new DeliveryEntry.PipeEpoch(epoch.number()) : entry;
    }

    private static @Nullable ReminderMark markOf(DeliveryEntry entry) {
        return entry instanceof ReminderRemoved removal ? ReminderMark.parse(removal.name()) : null;
    }
}
