package dev.muster.kafka;

import static dev.muster.kafka.BrokerTopic.awaitTrue;
import static dev.muster.kafka.BrokerTopic.get;
import static dev.muster.kafka.LogContract.bytes;
import static dev.muster.kafka.LogContract.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import dev.muster.kafkaserver.KafkaServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.source.LogReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Tag("real-time")
class SecuredBrokerTest {
    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

    private static final Map<String, String> BROKER = Map.of(
            "listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms", "PLAIN",
            "sasl.mechanism.inter.broker.protocol", "PLAIN",
            "listener.name.client.plain.sasl.jaas.config",
                    LOGIN + "username=\"root\" password=\"r\" user_root=\"r\" user_app=\"hunter2\";",
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users", "User:root;User:ANONYMOUS");

    private final Queue<String> log = new ConcurrentLinkedQueue<>();

    @Test
    void the_documented_permissions_suffice_and_no_password_is_logged(@TempDir Path data) {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = root.getLevel();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                log.add(event.getFormattedMessage() + ThrowableProxyUtil.asString(event.getThrowableProxy()));
            }
        };
        appender.start();
        try (KafkaServer server = KafkaServer.start(BROKER);
                Admin admin = Admin.create(login(server, "root", "r"))) {
            prepare(server, admin);
            root.addAppender(appender);
            root.setLevel(Level.DEBUG);
            Map<String, Object> settings = login(server, "app", "hunter2");

            try (Node node = KafkaNodeTest.wallet(data, settings, "payments", "letters")
                    .consumer("out", Account.class, Kafka.sink("events", settings, event -> bytes("paid")))
                    .start()) {
                awaitTrue(() -> endOf(admin, "letters") == 1 && endOf(admin, "events") == 2);
                awaitTrue(() ->
                        get(admin.listConsumerGroupOffsets("wallet.payments").partitionsToOffsetAndMetadata())
                                .values()
                                .stream()
                                .anyMatch(committed -> committed.offset() == 2));
                assertThat(join(node.consumer("out").status()).failures()).isEmpty();
            }
            try (LogReader reader =
                    Kafka.topic("payments", login(server, "app", "hunter3")).open("wallet", "payments")) {
                assertThatThrownBy(() -> join(reader.partitions()))
                        .hasMessageContaining("Authentication failed")
                        .hasMessageNotContaining("hunter");
            }
        } finally {
            root.setLevel(level);
            root.detachAppender(appender);
        }

        assertThat(log).anyMatch(line -> line.contains("sasl.jaas.config")).noneMatch(line -> line.contains("hunter"));
    }

    private static void prepare(KafkaServer server, Admin admin) {
        get(admin.createAcls(List.of(
                        allow(ResourceType.TOPIC, "payments", AclOperation.READ),
                        allow(ResourceType.GROUP, "wallet.payments", AclOperation.READ),
                        allow(ResourceType.TOPIC, "letters", AclOperation.WRITE),
                        allow(ResourceType.TOPIC, "events", AclOperation.WRITE),
                        allow(ResourceType.TRANSACTIONAL_ID, "wallet", AclOperation.WRITE)))
                .all());
        get(admin.createTopics(Stream.of("payments", "letters", "events")
                        .map(name -> new NewTopic(name, 1, (short) 1))
                        .toList())
                .all());
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(login(server, "root", "r"), new StringSerializer(), new StringSerializer())) {
            for (String value : List.of("5", "?")) {
                Future<?> unused = producer.send(new ProducerRecord<>("payments", "ann", value));
            }
        }
    }

    private static AclBinding allow(ResourceType type, String prefix, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, prefix, PatternType.PREFIXED),
                new AccessControlEntry("User:app", "*", operation, AclPermissionType.ALLOW));
    }

    private static long endOf(Admin admin, String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        return get(admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition))
                .offset();
    }

    private static Map<String, Object> login(KafkaServer server, String user, String password) {
        return Map.of(
                "bootstrap.servers",
                server.address(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                LOGIN + "username=\"" + user + "\" password=\"" + password + "\";");
    }
}
