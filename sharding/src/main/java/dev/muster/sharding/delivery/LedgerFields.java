package dev.muster.sharding.delivery;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.delivery.LedgerEntry.Forgotten;
import dev.muster.sharding.delivery.LedgerEntry.ForgottenTo;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Life;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerEntry.Settled;
import dev.muster.sharding.delivery.LedgerEntry.Unneeded;
import dev.muster.sharding.request.WireFields;
import java.util.List;

/** The stored form of a {@link LedgerPart}. That of one which has answers only is older than its entries, and members that do not know these can read it. */
public final class LedgerFields {
    private static final int MOST = 10_000_000;
    /** No answer takes less. */
    private static final int LEAST_BYTES = 5;

    private static final int LEAST_ENTRY_BYTES = 2;
    private static final int LIFE = 1;
    private static final int OUTGOING = 2;
    private static final int SETTLED = 3;
    private static final int INCOMING = 4;
    private static final int FORGOTTEN = 5;
    private static final int FORGOTTEN_TO = 6;
    private static final int REMINDER = 7;
    private static final int UNNEEDED = 8;
    /** A trace context, followed by the entry that has it. */
    private static final int TRACED = 9;

    private LedgerFields() {}

    public static void write(LedgerPart part, FrameWriter out) {
        out.zigzag(part.forgottenBeforeMillis()).varint(part.answers().size());
        for (Answered answered : part.answers()) {
            WireFields.write(answered.key(), out);
            out.string(answered.request()).zigzag(answered.atMillis());
            WireFields.write(answered.answer(), out);
        }
    }

    public static LedgerPart read(FrameReader in) {
        return new LedgerPart(in.zigzag(), WireFields.list(in, MOST, LEAST_BYTES, LedgerFields::answered), List.of());
    }

    private static Answered answered(FrameReader in) {
        return new Answered(WireFields.key(in), WireFields.name(in), in.zigzag(), WireFields.answer(in));
    }

    /** Writes one that may have entries. */
    public static void writeAll(LedgerPart part, FrameWriter out) {
        write(part, out);
        out.varint(part.entries().size());
        part.entries().forEach(entry -> write(entry, out));
    }

    public static LedgerPart readAll(FrameReader in) {
        LedgerPart answers = read(in);
        List<LedgerEntry> entries = WireFields.list(in, MOST, LEAST_ENTRY_BYTES, LedgerFields::entry);
        return new LedgerPart(answers.forgottenBeforeMillis(), answers.answers(), entries);
    }

    private static void write(LedgerEntry entry, FrameWriter out) {
        if (entry instanceof Life life) {
            out.varint(LIFE).fixed64(life.life()).varint(life.last());
        } else if (entry instanceof Outgoing message) {
            writeTrace(message.trace(), out);
            out.varint(OUTGOING).varint(message.number());
            WireFields.write(message.to(), out);
            WireFields.write(message.message(), out);
            out.string(message.tag());
        } else if (entry instanceof Settled settled) {
            out.varint(SETTLED).varint(settled.number());
        } else if (entry instanceof Incoming incoming) {
            out.varint(INCOMING);
            WireFields.write(incoming.origin(), out);
            out.varint(incoming.number());
            WireFields.write(incoming.answer(), out);
        } else if (entry instanceof Forgotten forgotten) {
            out.varint(FORGOTTEN);
            WireFields.write(forgotten.origin(), out);
        } else if (entry instanceof ForgottenTo to) {
            out.varint(FORGOTTEN_TO).varint(to.number());
        } else if (entry instanceof Reminder reminder) {
            writeTrace(reminder.trace(), out);
            out.varint(REMINDER).string(reminder.name()).zigzag(reminder.dueMillis());
            WireFields.write(reminder.request(), out);
            out.string(reminder.rule());
        } else if (entry instanceof Unneeded unneeded) {
            out.varint(UNNEEDED).string(unneeded.name());
        } else {
            throw new AssertionError("unhandled " + entry);
        }
    }

    private static void writeTrace(String trace, FrameWriter out) {
        if (!trace.isEmpty()) {
            out.varint(TRACED).string(trace);
        }
    }

    private static LedgerEntry entry(FrameReader in) {
        int kind = (int) in.varintAtMost(TRACED);
        if (kind != TRACED) {
            return entry(kind, in);
        }
        String trace = WireFields.trace(in);
        return entry((int) in.varintAtMost(UNNEEDED), in).tracedAs(trace);
    }

    private static LedgerEntry entry(int kind, FrameReader in) {
        return switch (kind) {
            case LIFE -> new Life(in.fixed64(), in.varint());
            case OUTGOING ->
                new Outgoing(in.varint(), WireFields.entity(in), WireFields.encoded(in), WireFields.name(in));
            case SETTLED -> new Settled(in.varint());
            case INCOMING -> new Incoming(WireFields.origin(in), in.varint(), WireFields.answer(in));
            case FORGOTTEN -> new Forgotten(WireFields.origin(in));
            case FORGOTTEN_TO -> new ForgottenTo(in.varint());
            case REMINDER ->
                new Reminder(WireFields.name(in), in.zigzag(), WireFields.encoded(in), WireFields.name(in));
            case UNNEEDED -> new Unneeded(WireFields.name(in));
            default -> throw new MalformedFrameException("unknown entry " + kind);
        };
    }
}
