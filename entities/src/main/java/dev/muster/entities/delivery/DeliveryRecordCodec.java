package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Encodes and decodes a {@link DeliveryRecord}. There are two formats. The older one contains only stored replies, and
 * members that do not support entries can read it. The newer one appends the entries.
 *
 * <p>A request context is stored as the removals of two reminders. The first has the empty name, which no application can
 * use, and the name of the second contains the context. They precede the message or reminder to which the context belongs,
 * or stand alone for a {@link DeliveryEntry.ProcessContext}. Every release must encode a record that it has decoded to the
 * same bytes, because it applies a workflow's patches to them.
 */
public final class DeliveryRecordCodec {
    /** A {@link DeliveryEntry.MessageErases} is stored as the removal of a reminder, which earlier releases ignore. */
    private static final String ERASING_PREFIX = "muster-erasing ";

    /** So is a {@link DeliveryEntry.PipeEpoch}. */
    private static final String PIPE_EPOCH_PREFIX = "muster-pipes ";

    /** So is a {@link DeliveryEntry.PipeRestarted}. */
    private static final String RESTART_PREFIX = "muster-restarted ";

    private static final Pattern RESTART = Pattern.compile(RESTART_PREFIX + "([0-9]{1,18}) ([0-9]{1,18})");

    /** So is a {@link DeliveryEntry.WaitingRequest}, whose numbers are hexadecimal. */
    private static final String WAITING_FORMAT = "muster-waiting %x %x %x %b";

    private static final Pattern WAITING_PATTERN =
            Pattern.compile("muster-waiting" + " (0|[1-9a-f][0-9a-f]{0,15})".repeat(3) + " (true|false)");

    /** The sent asks of a waiting request precede it, in parts that fit the name of a reminder. */
    private static final String ASKS_PREFIX = "muster-asks ";

    private static final int ASKS_PART_LENGTH = 1000;

    private static final ReminderRemoved CONTEXT_MARK = new ReminderRemoved("");
    private static final String CONTEXT_PREFIX = "muster-context ";
    private static final String PROCESS_CONTEXT_PREFIX = "muster-process-context ";

    private static final int MAX_ITEMS = 10_000_000;
    /** The minimum encoded size of a stored reply. */
    private static final int MIN_REPLY_BYTES = 5;

    private static final int MIN_ENTRY_BYTES = 2;
    private static final int GENERATION = 1;
    private static final int OUTGOING = 2;
    private static final int SETTLED = 3;
    private static final int INCOMING = 4;
    private static final int SENDER_EVICTED = 5;
    private static final int EVICTION_WATERMARK = 6;
    private static final int REMINDER = 7;
    private static final int REMINDER_REMOVED = 8;
    /** A prefix that carries a trace context and is followed by the entry to which it belongs. */
    private static final int TRACED = 9;

    private DeliveryRecordCodec() {}

    /** Returns whether {@link #writeRepliesOnly} would lose a part of the record. */
    public static boolean needsEntries(DeliveryRecord deliveryRecord) {
        return !deliveryRecord.entries().isEmpty() || StoredCallers.areNeededFor(deliveryRecord.replies());
    }

    public static void writeRepliesOnly(DeliveryRecord deliveryRecord, FrameWriter out) {
        out.writeZigzag(deliveryRecord.evictedBeforeMillis())
                .writeVarint(deliveryRecord.replies().size());
        for (StoredReply storedReply : deliveryRecord.replies()) {
            WireFields.write(storedReply.key(), out);
            out.writeString(storedReply.requestName()).writeZigzag(storedReply.repliedAtMillis());
            WireFields.write(embedFingerprint(storedReply), out);
        }
    }

    public static DeliveryRecord readRepliesOnly(FrameReader in) {
        return new DeliveryRecord(
                in.readZigzag(),
                WireFields.readList(in, MAX_ITEMS, MIN_REPLY_BYTES, DeliveryRecordCodec::readStoredReply),
                List.of());
    }

    private static StoredReply readStoredReply(FrameReader in) {
        return extractFingerprint(new StoredReply(
                WireFields.readIdempotencyKey(in), WireFields.readName(in), in.readZigzag(), WireFields.readReply(in)));
    }

    /**
     * Puts the key's fingerprint into the field that the reply does not use: the text of a success, or the value of a
     * rejection, after its code. Earlier releases ignore that field, and preserve it when they store the reply again.
     */
    private static EncodedReply embedFingerprint(StoredReply storedReply) {
        RequestFingerprint fingerprint = storedReply.key().fingerprint();
        EncodedReply answer = storedReply.answer();
        if (fingerprint == null) {
            return answer;
        }
        if (answer.status() == ReplyStatus.SUCCESS) {
            return new EncodedReply(answer.status(), fingerprint.toStoredText(), answer.value());
        }
        byte[] embedded = fingerprint.toStoredBytes();
        Cbor code = withoutFingerprint(answer).value();
        ByteBuffer value = ByteBuffer.allocate(code.size() + embedded.length)
                .put(code.bytes())
                .put(embedded);
        return new EncodedReply(answer.status(), answer.text(), new Cbor(value.array()));
    }

    private static EncodedReply withoutFingerprint(EncodedReply answer) {
        return switch (answer.status()) {
            case SUCCESS -> EncodedReply.success(answer.value());
            case REJECTED ->
                FailureCodec.rejected(
                        FailureCodec.decodeCode(answer.value()), answer.text(), FailureCodec.isApplied(answer.value()));
            default -> EncodedReply.failure(answer.status(), answer.text());
        };
    }

    /** Reverses {@link #embedFingerprint}. A field that holds anything else is left as it is. */
    private static StoredReply extractFingerprint(StoredReply stored) {
        EncodedReply answer = stored.answer();
        boolean isSuccess = answer.status() == ReplyStatus.SUCCESS;
        if (isSuccess && answer.text().isEmpty()) {
            return stored;
        }
        EncodedReply plain = withoutFingerprint(answer);
        byte[] value = answer.value().bytes();
        RequestFingerprint fingerprint;
        try {
            fingerprint = RequestFingerprint.fromBytes(
                    isSuccess
                            ? Base64.getDecoder().decode(answer.text())
                            : Arrays.copyOfRange(value, plain.value().size(), value.length));
        } catch (IllegalArgumentException notBase64) {
            return stored;
        }
        if (fingerprint == null) {
            return stored;
        }
        return new StoredReply(
                stored.key().withFingerprint(fingerprint), stored.requestName(), stored.repliedAtMillis(), plain);
    }

    public static void writeWithEntries(DeliveryRecord deliveryRecord, FrameWriter out) {
        writeRepliesOnly(deliveryRecord, out);
        List<DeliveryEntry> callers = StoredCallers.encode(deliveryRecord.replies());
        int count = callers.size();
        for (DeliveryEntry entry : deliveryRecord.entries()) {
            count += entry instanceof DeliveryEntry.ProcessContext
                    ? 2
                    : entry.context().isEmpty() ? 1 : 3;
            if (entry instanceof DeliveryEntry.WaitingRequest waiting) {
                count += splitSentAsks(waiting).size();
            }
        }
        out.writeVarint(count);
        deliveryRecord.entries().forEach(entry -> writeEntry(entry, out));
        callers.forEach(entry -> writeEntry(entry, out));
    }

    public static DeliveryRecord readWithEntries(FrameReader in) {
        DeliveryRecord repliesOnly = readRepliesOnly(in);
        Iterator<DeliveryEntry> stored = WireFields.readList(
                        in, MAX_ITEMS, MIN_ENTRY_BYTES, DeliveryRecordCodec::readEntry)
                .iterator();
        List<DeliveryEntry> entries = new ArrayList<>();
        String sentAsks = "";
        while (stored.hasNext()) {
            DeliveryEntry entry = stored.next();
            if (entry instanceof ReminderRemoved part && part.name().startsWith(ASKS_PREFIX)) {
                sentAsks += part.name().substring(ASKS_PREFIX.length());
            } else if (entry instanceof DeliveryEntry.WaitingRequest waiting) {
                entries.add(waiting.withSentAsks(sentAsks));
                sentAsks = "";
            } else {
                entries.add(entry.equals(CONTEXT_MARK) ? takeEntryWithContext(stored) : entry);
            }
        }
        return StoredCallers.decode(
                new DeliveryRecord(repliesOnly.evictedBeforeMillis(), repliesOnly.replies(), entries));
    }

    private static List<ReminderRemoved> splitSentAsks(DeliveryEntry.WaitingRequest waiting) {
        String asks = waiting.sentAsks();
        List<ReminderRemoved> parts = new ArrayList<>();
        for (int start = 0; start < asks.length(); start += ASKS_PART_LENGTH) {
            parts.add(new ReminderRemoved(
                    ASKS_PREFIX + asks.substring(start, Math.min(asks.length(), start + ASKS_PART_LENGTH))));
        }
        return parts;
    }

    private static DeliveryEntry takeEntryWithContext(Iterator<DeliveryEntry> afterMark) {
        String name = afterMark.hasNext() && afterMark.next() instanceof ReminderRemoved removal ? removal.name() : "";
        if (name.startsWith(PROCESS_CONTEXT_PREFIX)) {
            return new DeliveryEntry.ProcessContext(
                    ContextText.decode(name.substring(PROCESS_CONTEXT_PREFIX.length())));
        } else if (name.startsWith(CONTEXT_PREFIX) && afterMark.hasNext()) {
            return afterMark.next().withContext(ContextText.decode(name.substring(CONTEXT_PREFIX.length())));
        }
        throw new MalformedFrameException("incomplete request context");
    }

    private static void writeContext(String prefix, RequestContext context, FrameWriter out) {
        writeEntry(CONTEXT_MARK, out);
        writeEntry(new ReminderRemoved(prefix + ContextText.encode(context)), out);
    }

    private static void writeEntry(DeliveryEntry entry, FrameWriter out) {
        if (entry instanceof DeliveryEntry.ProcessContext) {
            writeContext(PROCESS_CONTEXT_PREFIX, entry.context(), out);
            return;
        } else if (!entry.context().isEmpty()) {
            writeContext(CONTEXT_PREFIX, entry.context(), out);
        }
        if (entry instanceof Generation generation) {
            out.writeVarint(GENERATION).writeFixed64(generation.id()).writeVarint(generation.lastMessageNumber());
        } else if (entry instanceof OutgoingMessage message) {
            writeTrace(message.trace(), out);
            out.writeVarint(OUTGOING).writeVarint(message.number());
            WireFields.write(message.to(), out);
            WireFields.write(message.message(), out);
            out.writeString(message.tag());
        } else if (entry instanceof MessageSettled settled) {
            out.writeVarint(SETTLED).writeVarint(settled.number());
        } else if (entry instanceof HandledMessage handled) {
            out.writeVarint(INCOMING);
            WireFields.write(handled.origin(), out);
            out.writeVarint(handled.number());
            WireFields.write(handled.answer(), out);
        } else if (entry instanceof SenderEvicted evicted) {
            out.writeVarint(SENDER_EVICTED);
            WireFields.write(evicted.origin(), out);
        } else if (entry instanceof EvictionWatermark watermark) {
            out.writeVarint(EVICTION_WATERMARK).writeVarint(watermark.number());
        } else if (entry instanceof Reminder reminder) {
            writeTrace(reminder.trace(), out);
            out.writeVarint(REMINDER).writeString(reminder.name()).writeZigzag(reminder.dueMillis());
            WireFields.write(reminder.request(), out);
            out.writeString(reminder.recurrence());
        } else if (entry instanceof ReminderRemoved removal) {
            out.writeVarint(REMINDER_REMOVED).writeString(removal.name());
        } else if (entry instanceof DeliveryEntry.MessageErases erasing) {
            writeEntry(new ReminderRemoved(ERASING_PREFIX + erasing.number()), out);
        } else if (entry instanceof DeliveryEntry.PipeRestarted restart) {
            writeEntry(new ReminderRemoved(RESTART_PREFIX + restart.site() + " " + restart.mark()), out);
        } else if (entry instanceof DeliveryEntry.PipeEpoch epoch) {
            writeEntry(new ReminderRemoved(PIPE_EPOCH_PREFIX + epoch.number()), out);
        } else if (entry instanceof DeliveryEntry.WaitingRequest waiting) {
            splitSentAsks(waiting).forEach(part -> writeEntry(part, out));
            String name = WAITING_FORMAT.formatted(
                    waiting.number(), waiting.id(), waiting.expiresAtMillis(), waiting.isOvertaken());
            writeEntry(new ReminderRemoved(name), out);
        } else if (entry instanceof DeliveryEntry.RepliesArchived archived) {
            writeEntry(new ReminderRemoved(RepliesArchivedText.encode(archived)), out);
        } else {
            throw new AssertionError("unhandled " + entry);
        }
    }

    private static void writeTrace(String trace, FrameWriter out) {
        if (!trace.isEmpty()) {
            out.writeVarint(TRACED).writeString(trace);
        }
    }

    private static DeliveryEntry readEntry(FrameReader in) {
        int kind = (int) in.readVarintAtMost(TRACED);
        if (kind != TRACED) {
            return readEntryOfKind(kind, in);
        }
        String trace = WireFields.readTrace(in);
        return readEntryOfKind((int) in.readVarintAtMost(REMINDER_REMOVED), in).withTraceContext(trace);
    }

    private static DeliveryEntry readEntryOfKind(int kind, FrameReader in) {
        return switch (kind) {
            case GENERATION -> new Generation(in.readFixed64(), in.readVarint());
            case OUTGOING ->
                new OutgoingMessage(
                        in.readVarint(),
                        WireFields.readEntityName(in),
                        WireFields.readEncoded(in),
                        WireFields.readName(in));
            case SETTLED -> new MessageSettled(in.readVarint());
            case INCOMING -> new HandledMessage(WireFields.readOrigin(in), in.readVarint(), WireFields.readReply(in));
            case SENDER_EVICTED -> new SenderEvicted(WireFields.readOrigin(in));
            case EVICTION_WATERMARK -> new EvictionWatermark(in.readVarint());
            case REMINDER ->
                new Reminder(
                        WireFields.readName(in), in.readZigzag(), WireFields.readEncoded(in), WireFields.readName(in));
            case REMINDER_REMOVED -> toRemovalOrMark(WireFields.readName(in));
            default -> throw new MalformedFrameException("unknown entry " + kind);
        };
    }

    private static DeliveryEntry toRemovalOrMark(String name) {
        DeliveryEntry archived = RepliesArchivedText.decode(name);
        if (archived != null) {
            return archived;
        }
        Matcher waiting = WAITING_PATTERN.matcher(name);
        if (waiting.matches()) {
            return new DeliveryEntry.WaitingRequest(
                    Long.parseUnsignedLong(waiting.group(1), 16),
                    Long.parseUnsignedLong(waiting.group(2), 16),
                    Long.parseUnsignedLong(waiting.group(3), 16),
                    Boolean.parseBoolean(waiting.group(4)));
        }
        if (isMark(ERASING_PREFIX, name)) {
            return new DeliveryEntry.MessageErases(Long.parseLong(name.substring(ERASING_PREFIX.length())));
        }
        Matcher restart = name.startsWith(RESTART_PREFIX) ? RESTART.matcher(name) : null;
        if (restart != null && restart.matches()) {
            return new DeliveryEntry.PipeRestarted(Long.parseLong(restart.group(1)), Long.parseLong(restart.group(2)));
        }
        return isMark(PIPE_EPOCH_PREFIX, name)
                ? new DeliveryEntry.PipeEpoch(Long.parseLong(name.substring(PIPE_EPOCH_PREFIX.length())))
                : new ReminderRemoved(name);
    }

    private static boolean isMark(String prefix, String name) {
        return name.startsWith(prefix) && name.substring(prefix.length()).matches("[0-9]{1,18}");
    }
}
