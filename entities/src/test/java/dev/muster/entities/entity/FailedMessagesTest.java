package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import org.junit.jupiter.api.Test;

class FailedMessagesTest {
    private final FailedMessages failed = new FailedMessages();

    @Test
    void only_a_message_that_has_failed_waits_after_a_restart() {
        failed.add(key("a", 1));
        failed.onRestarted(0);

        assertThat(failed.admit(key("a", 1), FailedMessages.QUIET_NANOS - 1)).isFalse();
        assertThat(failed.admit(key("b", 1), 0)).as("another sender").isTrue();
        assertThat(failed.admit(key("a", 1), FailedMessages.QUIET_NANOS)).isTrue();
    }

    private static OutboxMessageKey key(String sender, long number) {
        return new OutboxMessageKey(new OutboxMessageKey.Origin(new EntityName("T", sender), 1), number, 0);
    }
}
