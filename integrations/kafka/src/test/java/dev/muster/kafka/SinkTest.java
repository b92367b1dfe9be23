package dev.muster.kafka;

import static dev.muster.kafka.LogContract.bytes;
import static dev.muster.kafka.LogContract.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
class SinkTest {
    private final BrokerTopic topic = new BrokerTopic(2);

    @AfterEach
    void close() {
        topic.close();
    }

    @Test
    void a_node_publishes_events_in_order_and_a_tombstone_for_an_erasure(@TempDir Path data) {
        try (Node node = Node.named("sink")
                .data(data)
                .entity(Account.class, Account::new)
                .consumer(
                        "out",
                        Account.class,
                        Kafka.sinkWithTombstones(
                                topic.name,
                                topic.settings,
                                event -> bytes(event.key() + "=" + event.event().cents())))
                .start()) {
            EntityRef<Account> ann = node.entity(Account.class, "ann");
            ann.await(new Account.Pay(5));
            ann.await(new Account.Pay(7));
            topic.read(2);

            ann.await(new Account.Erase());

            List<ConsumerRecord<String, String>> records = topic.read(3);
            assertThat(records).map(ConsumerRecord::key).containsOnly("ann");
            assertThat(records).map(ConsumerRecord::value).containsExactly("Account|ann#1=5", "Account|ann#2=7", null);
            assertThat(records.subList(0, 2))
                    .map(record -> header(record, "muster-event-key"))
                    .containsExactly("Account|ann#1", "Account|ann#2");
        }
    }

    @Test
    void a_former_owner_cannot_write_after_its_successor() {
        try (ShareProducer former = open(Map.of())) {
            publish(former, "v0");

            try (ShareProducer successor = open(Map.of())) {
                publish(successor, "v1", "v2");
                assertThatThrownBy(() -> publish(former, "v1")).hasMessageContaining(topic.name);
                assertThatThrownBy(() -> publish(former, "v1")).isInstanceOf(RuntimeException.class);
                publish(successor, "v3");
            }
        }

        assertThat(topic.read(4)).map(ConsumerRecord::value).containsExactly("v0", "v1", "v2", "v3");
    }

    @Test
    void a_refused_record_takes_its_whole_batch_back_and_names_the_cause() {
        try (ShareProducer producer = open(Map.of("max.request.size", 1_000))) {
            assertThatThrownBy(() -> publish(producer, "before", "x".repeat(2_000), "after"))
                    .hasMessageContaining("RecordTooLargeException");
        }
        try (ShareProducer producer = open(Map.of())) {
            publish(producer, "retry");
        }

        assertThat(topic.read(1)).map(ConsumerRecord::value).containsExactly("retry");
    }

    @Test
    void a_null_value_fails_instead_of_deleting_the_key() {
        try (ShareProducer producer = open(Map.of())) {
            assertThatThrownBy(() -> producer.publish(List.of(event("v")), event -> null))
                    .hasMessageContaining("must not return null");
        }
    }

    private ShareProducer open(Map<String, ?> more) {
        return ShareProducer.open(topic.name, ClientSettings.forWriting(topic.settingsWith(more)), "share");
    }

    private static void publish(ShareProducer producer, String... values) {
        List<EntityEvent<String>> events =
                Arrays.stream(values).map(SinkTest::event).toList();
        join(producer.publish(events, event -> bytes(event.event())));
    }

    private static EntityEvent<String> event(String value) {
        return new EntityEvent<>("Account|ann", 1, Instant.EPOCH, EventOffset.START, value);
    }

    static String header(ConsumerRecord<?, ?> record, String name) {
        return new String(record.headers().lastHeader(name).value(), UTF_8);
    }
}
