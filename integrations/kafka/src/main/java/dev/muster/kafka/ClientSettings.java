package dev.muster.kafka;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** The application's settings for Kafka's clients. Checks them, adds Muster's own, and creates the clients. */
final class ClientSettings {
    /** A setting that Muster sets to the first of its allowed values. */
    private record Fixed(String name, List<String> allowed, String reason) {
        Fixed(String name, String value, String reason) {
            this(name, List.of(value), reason);
        }
    }

    private static final String DESERIALIZER = ByteArrayDeserializer.class.getName();
    private static final String SERIALIZER = ByteArraySerializer.class.getName();

    private static final List<Fixed> FIXED_FOR_READING = List.of(
            new Fixed("auto.offset.reset", "none", "a reset would skip or repeat records; from(...) chooses the start"),
            new Fixed("enable.auto.commit", "false", "Muster stores each position with the records' messages"),
            new Fixed("isolation.level", "read_committed", "the records of aborted transactions must have no effect"),
            new Fixed("allow.auto.create.topics", "false", "an empty topic would hide a wrong name or a deletion"),
            new Fixed("check.crcs", "true", "a corrupt record must have no effect"),
            new Fixed("key.deserializer", DESERIALIZER, "the source's function decodes the bytes"),
            new Fixed("value.deserializer", DESERIALIZER, "the source's function decodes the bytes"));

    private static final List<Fixed> FIXED_FOR_WRITING = List.of(
            new Fixed("acks", List.of("all", "-1"), "a record must survive the failure of its leader"),
            new Fixed("enable.idempotence", "true", "a retry must not reorder records"),
            new Fixed("partitioner.ignore.keys", "false", "an entity's records must stay in one partition"),
            new Fixed("transaction.two.phase.commit.enable", "false", "an abandoned transaction must time out"),
            new Fixed("key.serializer", SERIALIZER, "Muster writes bytes"),
            new Fixed("value.serializer", SERIALIZER, "Muster writes bytes"));

    /** A broker has one fetch in flight, so its wait is the longest time for which idle partitions hold back others. */
    private static final Map<String, Object> CONSUMER_DEFAULTS =
            Map.of("fetch.max.wait.ms", 50, "max.partition.fetch.bytes", 512 << 10, "fetch.max.bytes", 4 << 20);

    /** Bounds how long an outage can block a share or a dead letter before its status shows the reason. */
    private static final Map<String, Object> PRODUCER_DEFAULTS = Map.of("max.block.ms", 10_000);

    private static final Pattern SECRET_NAME = Pattern.compile("(?i)password|secret|jaas|\\.key$|token$|user\\.info");
    private static final Pattern JAAS_SYNTAX = Pattern.compile("[\\w.]+LoginModule\\b|\\b(username|password)\\s*=");
    private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{N}]+");

    private final Map<String, Object> settings = new HashMap<>();

    private ClientSettings(Map<?, ?> given, List<Fixed> fixed) {
        given.forEach((name, value) -> {
            if (!(name instanceof String text)) {
                throw new IllegalArgumentException("the names of Kafka settings must be strings");
            } else if (value != null) {
                settings.put(text, value);
            }
        });
        if (textOf("bootstrap.servers").isEmpty()) {
            throw new IllegalArgumentException("the Kafka setting [bootstrap.servers] is required");
        }
        for (Fixed setting : fixed) {
            if (settings.containsKey(setting.name())
                    && setting.allowed().stream().noneMatch(textOf(setting.name())::equalsIgnoreCase)) {
                throw refusal(
                        setting.name(), "be absent or " + setting.allowed().get(0), setting.reason());
            }
            settings.remove(setting.name());
        }
    }

    static ClientSettings forReading(Map<?, ?> given) {
        try {
            Class.forName("org.apache.kafka.clients.consumer.CloseOptions", false, Consumer.class.getClassLoader());
        } catch (ClassNotFoundException tooOld) {
            throw new IllegalStateException(
                    "a Kafka source needs kafka-clients 4.1 or later, but the class path has an older version. Spring"
                            + " Boot 3 selects one, so set its property kafka.version",
                    tooOld);
        }
        return new ClientSettings(given, FIXED_FOR_READING);
    }

    static ClientSettings forWriting(Map<?, ?> given) {
        ClientSettings checked = new ClientSettings(given, FIXED_FOR_WRITING);
        if (checked.settings.containsKey("transactional.id")) {
            throw refusal("transactional.id", "be absent", "each share of a sink has the same id on every node");
        } else if (checked.textOf("retries").equals("0")) {
            throw refusal("retries", "be absent or positive", "an idempotent producer must retry");
        } else if (checked.textOf("partitioner.class").equals(RoundRobinPartitioner.class.getName())) {
            throw refusal("partitioner.class", "partition by key", "an entity's records must stay in one partition");
        }
        return checked;
    }

    /** The suffix keeps a source from overwriting the offsets of the service whose settings it was given. */
    String groupOf(String cluster, String source) {
        return (textOf("group.id").isEmpty() ? cluster : textOf("group.id")) + "." + source;
    }

    Admin newAdmin() {
        return create(() -> Admin.create(merge(Map.of(), List.of())));
    }

    /** Returns a consumer that belongs to no group. */
    Consumer<byte[], byte[]> newConsumer() {
        Map<String, Object> merged = merge(CONSUMER_DEFAULTS, FIXED_FOR_READING);
        merged.keySet().removeIf(name -> name.startsWith("group."));
        return create(() -> new KafkaConsumer<>(merged));
    }

    Producer<byte[], byte[]> newProducer(@Nullable String transactionalId) {
        Map<String, Object> merged = merge(PRODUCER_DEFAULTS, FIXED_FOR_WRITING);
        if (transactionalId != null) {
            merged.put("transactional.id", transactionalId);
        }
        return create(() -> new KafkaProducer<>(merged));
    }

    private Map<String, Object> merge(Map<String, Object> defaults, List<Fixed> fixed) {
        Map<String, Object> merged = new HashMap<>(defaults);
        merged.putAll(settings);
        fixed.forEach(setting -> merged.put(setting.name(), setting.allowed().get(0)));
        return merged;
    }

    /** Kafka's parsers quote what they cannot read, such as half a password, so the failure keeps no cause. */
    @SuppressWarnings("UnusedException")
    private <T> T create(Supplier<T> constructor) {
        try {
            return constructor.get();
        } catch (RuntimeException failure) {
            List<String> causes = new ArrayList<>();
            for (Throwable cause = failure; cause != null && causes.size() < 8; cause = cause.getCause()) {
                causes.add(cause.getClass().getSimpleName() + ": " + hideSecrets(String.valueOf(cause.getMessage())));
            }
            throw new KafkaException("Failed to create a Kafka client from its settings: " + String.join("; ", causes));
        }
    }

    private String hideSecrets(String message) {
        Set<String> secretWords = new HashSet<>();
        settings.forEach((name, value) -> {
            if (value instanceof Password || SECRET_NAME.matcher(name).find()) {
                WORD.matcher(JAAS_SYNTAX.matcher(textOf(name)).replaceAll(" "))
                        .results()
                        .forEach(word -> secretWords.add(word.group()));
            }
        });
        return WORD.matcher(message).replaceAll(word -> secretWords.contains(word.group()) ? "***" : word.group());
    }

    private String textOf(String name) {
        Object value = settings.getOrDefault(name, "");
        if (value instanceof Class<?> type) {
            return type.getName();
        }
        return value instanceof Password password
                ? password.value()
                : value.toString().strip();
    }

    private static IllegalArgumentException refusal(String name, String requirement, String reason) {
        return new IllegalArgumentException(
                "the Kafka setting [" + name + "] must " + requirement + ", because " + reason);
    }
}
