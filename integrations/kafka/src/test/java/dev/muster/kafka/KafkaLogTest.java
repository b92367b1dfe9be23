package dev.muster.kafka;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
@Tag("real-time")
class KafkaLogTest extends LogContract {
    @Override
    Fixture createFixture() {
        return new BrokerTopic(2);
    }

    @Test
    @Tag("slow")
    @Override
    void an_outage_fails_a_waiting_read_and_loses_nothing() {
        super.an_outage_fails_a_waiting_read_and_loses_nothing();
    }
}
