package dev.muster.benchmarks.kafka;

import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** The baseline of the sink: one transactional producer that publishes payments which it has in memory. */
final class BareProducer {
    private BareProducer() {}

    /** Returns the records per second. */
    static double publish(String broker, String topic, long count, int keys, int perTransaction) {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "transactional.id", topic);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            long startNanos = System.nanoTime();
            for (long first = 0; first < count; first += perTransaction) {
                producer.beginTransaction();
                for (long number = first; number < Math.min(count, first + perTransaction); number++) {
                    Future<?> unused = producer.send(new ProducerRecord<>(
                            topic, "account-" + number % keys, new Payment(number, Progress.nowMicros()).format()));
                }
                producer.commitTransaction();
            }
            return count * 1e9 / (System.nanoTime() - startNanos);
        }
    }
}
