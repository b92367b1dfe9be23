package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.LegacyErasure;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Encodes and decodes a {@link DeliveryRecord}: the watermark, the replies, the entries, and then the extensions. A reply, an
 * outbox message and a reminder each have extensions of their own. The entries of which only the latest counts are
 * extensions of the record.
 */
public final class DeliveryRecordCodec {
    /** The version of every frame that contains such a record. */
    public static final int VERSION = 2;

    static final int MAX_ITEMS = 10_000_000;
    static final int MIN_REPLY_BYTES = 5;
    static final int MIN_ENTRY_BYTES = 2;

    // The kinds of entries.
    private static final int GENERATION = 1;
    private static final int OUTGOING = 2;
    private static final int SETTLED = 3;
    static final int INCOMING = 4;
    private static final int SENDER_EVICTED = 5;
    private static final int EVICTION_WATERMARK = 6;
    private static final int REMINDER = 7;
    private static final int REMINDER_REMOVED = 8;

    // The tags of the extensions of a message or a reminder.
    private static final int CONTEXT = 1;
    private static final int TRACE = 2;
    private static final int CALL = 3;
    private static final int LAST_ENTRY_TAG = CALL;

    private static final Extension CALL_MARK = Extension.required(CALL, out -> {});

    private DeliveryRecordCodec() {}

    public static void write(DeliveryRecord record, FrameWriter out) {
        out.writeZigzag(record.evictedBeforeMillis())
                .writeVarint(record.replies().size());
        for (StoredReply reply : record.replies()) {
            WireFields.write(reply.key(), out);
            out.writeString(reply.requestName()).writeZigzag(reply.repliedAtMillis());
            WireFields.write(reply.answer(), out);
        }
        Extensions extensions = record.extensions();
        List<DeliveryEntry> entries = new ArrayList<>(record.entries().size());
        for (DeliveryEntry entry : record.entries()) {
            if (entry instanceof DeliveryEntry.ProcessContext) {
                extensions = WireFields.withContext(extensions, DeliveryRecord.PROCESS_CONTEXT, entry.context());
            } else if (entry instanceof DeliveryEntry.PipeEpoch epoch) {
                extensions = extensions.with(
                        Extension.required(DeliveryRecord.PIPE_EPOCH, content -> content.writeVarint(epoch.number())));
            } else if (entry instanceof RepliesArchived archive) {
                extensions = extensions.with(
                        Extension.required(DeliveryRecord.ARCHIVE, content -> writeArchive(archive, content)));
            } else if (entry instanceof DeliveryEntry.MessagesOrphaned orphans) {
                extensions = extensions.with(Extension.required(
                        DeliveryRecord.MESSAGES_ORPHANED, content -> content.writeVarint(orphans.lastNumber())));
            } else if (entry instanceof LegacyErasure) {
                extensions = extensions.find(DeliveryRecord.LEGACY_ERASURES) != null
                        ? extensions
                        : extensions.with(Extension.required(
                                DeliveryRecord.LEGACY_ERASURES, content -> writeLegacyErasures(record, content)));
            } else {
                entries.add(entry);
            }
        }
        out.writeVarint(entries.size());
        for (DeliveryEntry entry : entries) {
            writeEntry(entry, out);
        }
        extensions.write(out);
    }

    /** Reads a record from a frame of the current version. {@link FirstRecordFormat} reads those of version 1. */
    public static DeliveryRecord read(FrameReader in) {
        long evictedBeforeMillis = in.readZigzag();
        List<StoredReply> replies = in.readList(MAX_ITEMS, MIN_REPLY_BYTES, DeliveryRecordCodec::readReply);
        List<DeliveryEntry> entries =
                new ArrayList<>(in.readList(MAX_ITEMS, MIN_ENTRY_BYTES, DeliveryRecordCodec::readEntry));
        Extensions extensions = Extensions.read(in, DeliveryRecord.LAST_TAG);
        RequestContext context = WireFields.contextIn(extensions, DeliveryRecord.PROCESS_CONTEXT);
        if (!context.isEmpty()) {
            entries.add(new DeliveryEntry.ProcessContext(context));
        }
        FrameReader epoch = extensions.find(DeliveryRecord.PIPE_EPOCH);
        if (epoch != null) {
            entries.add(new DeliveryEntry.PipeEpoch(epoch.readVarint()));
        }
        FrameReader archive = extensions.find(DeliveryRecord.ARCHIVE);
        if (archive != null) {
            entries.add(readArchive(archive));
        }
        FrameReader orphans = extensions.find(DeliveryRecord.MESSAGES_ORPHANED);
        if (orphans != null) {
            entries.add(new DeliveryEntry.MessagesOrphaned(orphans.readVarint()));
        }
        FrameReader legacy = extensions.find(DeliveryRecord.LEGACY_ERASURES);
        while (legacy != null && legacy.remaining() > 0) {
            entries.add(new LegacyErasure(legacy.readVarintAtMost(1) == 1, legacy.readVarint(), legacy.readFixed64()));
        }
        return new DeliveryRecord(
                evictedBeforeMillis,
                replies,
                entries,
                extensions
                        .without(DeliveryRecord.PROCESS_CONTEXT)
                        .without(DeliveryRecord.PIPE_EPOCH)
                        .without(DeliveryRecord.ARCHIVE)
                        .without(DeliveryRecord.MESSAGES_ORPHANED)
                        .without(DeliveryRecord.LEGACY_ERASURES));
    }

    private static void writeLegacyErasures(DeliveryRecord record, FrameWriter out) {
        for (DeliveryEntry entry : record.entries()) {
            if (entry instanceof LegacyErasure erasure) {
                out.writeVarint(erasure.isConfirmed() ? 1 : 0)
                        .writeVarint(erasure.number())
                        .writeFixed64(erasure.inputId());
            }
        }
    }

    private static StoredReply readReply(FrameReader in) {
        return new StoredReply(
                WireFields.readIdempotencyKey(in), WireFields.readName(in), in.readZigzag(), WireFields.readReply(in));
    }

    private static void writeArchive(RepliesArchived archive, FrameWriter out) {
        ArchiveHead head = archive.head();
        out.writeZigzag(archive.lostBeforeMillis()).writeVarint(head == null ? 0 : 1);
        if (head != null) {
            ArchiveHead.SegmentRange segments = head.segments();
            writeSecret(head.indexSecret(), out)
                    .writeZigzag(head.number())
                    .writeZigzag(head.latestFirstTriedMillis())
                    .writeZigzag(head.latestUsedAtMillis())
                    .writeVarint(segments == null ? 0 : 1);
            if (segments != null) {
                writeSecret(segments.secret(), out)
                        .writeZigzag(segments.first())
                        .writeZigzag(segments.last());
            }
        }
        out.writeString(archive.lastKey())
                .writeZigzag(archive.lastRepliedAtMillis())
                .writeZigzag(archive.lastMark());
        archive.marks().write(out);
    }

    private static FrameWriter writeSecret(UUID secret, FrameWriter out) {
        return out.writeFixed64(secret.getMostSignificantBits()).writeFixed64(secret.getLeastSignificantBits());
    }

    private static RepliesArchived readArchive(FrameReader in) {
        return new RepliesArchived(
                in.readZigzag(),
                in.readVarintAtMost(1) == 0 ? null : readArchiveHead(in),
                WireFields.readName(in),
                in.readZigzag(),
                in.readZigzag(),
                KeyMarks.read(in));
    }

    private static ArchiveHead readArchiveHead(FrameReader in) {
        return new ArchiveHead(
                readSecret(in),
                in.readZigzag(),
                in.readZigzag(),
                in.readZigzag(),
                in.readVarintAtMost(1) == 0
                        ? null
                        : new ArchiveHead.SegmentRange(readSecret(in), in.readZigzag(), in.readZigzag()));
    }

    private static UUID readSecret(FrameReader in) {
        return new UUID(in.readFixed64(), in.readFixed64());
    }

    private static void writeEntry(DeliveryEntry entry, FrameWriter out) {
        if (entry instanceof Generation generation) {
            out.writeVarint(GENERATION).writeFixed64(generation.id()).writeVarint(generation.lastMessageNumber());
        } else if (entry instanceof OutgoingMessage message) {
            out.writeVarint(OUTGOING).writeVarint(message.number());
            WireFields.write(message.to(), out);
            WireFields.write(message.message(), out);
            writeExtensions(
                    message.trace(),
                    message.context(),
                    message.isCall() ? message.skipped().with(CALL_MARK) : message.skipped(),
                    out.writeString(message.tag()));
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
            out.writeVarint(REMINDER).writeString(reminder.name()).writeZigzag(reminder.dueMillis());
            WireFields.write(reminder.request(), out);
            writeExtensions(
                    reminder.trace(), reminder.context(), reminder.skipped(), out.writeString(reminder.recurrence()));
        } else if (entry instanceof ReminderRemoved removal) {
            out.writeVarint(REMINDER_REMOVED).writeString(removal.name());
        } else {
            throw new AssertionError("unhandled " + entry);
        }
    }

    private static void writeExtensions(String trace, RequestContext context, Extensions skipped, FrameWriter out) {
        WireFields.withTrace(WireFields.withContext(skipped, CONTEXT, context), TRACE, trace)
                .write(out);
    }

    private static DeliveryEntry readEntry(FrameReader in) {
        int kind = (int) in.readVarintAtMost(REMINDER_REMOVED);
        if (kind == INCOMING) {
            return new HandledMessage(WireFields.readOrigin(in), in.readVarint(), WireFields.readReply(in));
        }
        DeliveryEntry entry = readFields(kind, in);
        if (kind != OUTGOING && kind != REMINDER) {
            return entry;
        }
        Extensions extensions = Extensions.read(in, LAST_ENTRY_TAG);
        if (entry instanceof OutgoingMessage message && extensions.find(CALL) != null) {
            entry = message.asCall();
        }
        return extensions.isEmpty()
                ? entry
                : entry.withTraceContext(WireFields.traceIn(extensions, TRACE))
                        .withContext(WireFields.contextIn(extensions, CONTEXT))
                        .withSkipped(extensions.above(LAST_ENTRY_TAG));
    }

    /** Reads the fields that are the same in both versions. */
    static DeliveryEntry readFields(int kind, FrameReader in) {
        return switch (kind) {
            case GENERATION -> new Generation(in.readFixed64(), in.readVarint());
            case OUTGOING ->
                new OutgoingMessage(
                        in.readVarint(),
                        WireFields.readEntityName(in),
                        WireFields.readEncoded(in),
                        in.readString(Integer.MAX_VALUE)); // A source's tag contains a whole record.
            case SETTLED -> new MessageSettled(in.readVarint());
            case SENDER_EVICTED -> new SenderEvicted(WireFields.readOrigin(in));
            case EVICTION_WATERMARK -> new EvictionWatermark(in.readVarint());
            case REMINDER ->
                new Reminder(
                        WireFields.readName(in), in.readZigzag(), WireFields.readEncoded(in), WireFields.readName(in));
            case REMINDER_REMOVED -> new ReminderRemoved(WireFields.readName(in));
            default -> throw new MalformedFrameException("unknown entry " + kind);
        };
    }
}
