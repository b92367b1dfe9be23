package dev.muster.benchmarks.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.kafka.Kafka;
import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.Node;
import dev.muster.runtime.source.Start;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A node with a source and a sink, both with the default settings. The sink is paused outside its own rounds. */
final class MusterIntake implements Intake {
    private static final String SOURCE = "payments";
    private static final String SINK = "out";

    private final Map<String, Long> publishedByAccount = new ConcurrentHashMap<>();
    private final Node node;

    MusterIntake(NamedValues params) {
        Map<String, String> settings = Map.of("bootstrap.servers", params.getString("broker"));
        node = BenchStore.configure(Node.named("bench"), params)
                .entity(Account.class, Account::new)
                .source(
                        SOURCE,
                        Kafka.topic(params.getString("topic"), settings).from(Start.EARLIEST),
                        (record, to) ->
                                to.send(Account.class, record.key(), new Account.Deposit(Payment.parse(record.text()))))
                .consumer(SINK, Account.class, Kafka.sink(KafkaBenchmark.SINK_TOPIC, settings, this::encode))
                .start();
        pause();
        node.consumer(SINK).pause().toCompletableFuture().join();
    }

    private byte[] encode(EntityEvent<Payment> event) {
        Progress.PUBLISHED.add(event.event(), publishedByAccount.merge(event.entityId(), 1L, Long::sum));
        return event.event().format().getBytes(UTF_8);
    }

    @Override
    public void resume() {
        node.source(SOURCE).resume().toCompletableFuture().join();
    }

    @Override
    public void pause() {
        node.source(SOURCE).pause().toCompletableFuture().join();
    }

    /** Publishes all stored events from the beginning, and returns the figures. */
    NamedValues publishAll(int count) throws InterruptedException {
        node.consumer(SINK).reset().toCompletableFuture().join();
        publishedByAccount.clear();
        node.consumer(SINK).resume().toCompletableFuture().join();
        NamedValues figures = Progress.PUBLISHED.finishRound(count);
        node.consumer(SINK).pause().toCompletableFuture().join();
        return figures;
    }
}
