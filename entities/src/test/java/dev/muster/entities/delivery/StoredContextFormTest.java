package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.delivery.DeliveryEntry.ProcessContext;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoredContextFormTest {
    private static final RequestContext ANN = RequestContext.of("user", "ann");
    private static final Reminder REMINDER = new Reminder("ring", 1, new EncodedValue("Ring", Cbor.EMPTY), "");

    @Test
    void a_context_is_stored_as_the_removals_of_reminders() {
        assertThat(encode(REMINDER.withContext(ANN), new ProcessContext(ANN)))
                .isEqualTo(encode(
                        new ReminderRemoved(""),
                        new ReminderRemoved("muster-context user=ann"),
                        REMINDER,
                        new ReminderRemoved(""),
                        new ReminderRemoved("muster-process-context user=ann")));
    }

    @Test
    void the_name_of_an_applications_reminder_cannot_pass_for_a_context() {
        ReminderRemoved imitation = new ReminderRemoved("muster-context user=ann");

        assertThat(decode(encode(imitation, REMINDER))).containsExactly(imitation, REMINDER);
    }

    @Test
    void a_context_without_its_entry_is_malformed() {
        byte[] bytes = encode(new ReminderRemoved(""), new ReminderRemoved("muster-context user=ann"));

        assertThatThrownBy(() -> decode(bytes)).isInstanceOf(MalformedFrameException.class);
    }

    private static byte[] encode(DeliveryEntry... entries) {
        FrameWriter out = new FrameWriter(1);
        DeliveryRecordCodec.writeWithEntries(new DeliveryRecord(0, List.of(), List.of(entries)), out);
        return out.toBytes();
    }

    private static List<DeliveryEntry> decode(byte[] bytes) {
        return DeliveryRecordCodec.readWithEntries(new FrameReader(bytes, 1)).entries();
    }
}
