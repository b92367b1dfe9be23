package dev.muster.persistence.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Sink;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** One node's store, in an actor system of its own, with blocking shortcuts. Events and states are strings. */
final class StoreClient implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    final ActorSystem system;
    final PostgresqlStore store;

    /** Opens a store, with settings relative to {@code muster.persistence.postgresql}. */
    StoreClient(String url, String... settings) {
        this(ActorSystemSetup.create(BootstrapSetup.create(config(url, settings))));
    }

    StoreClient(DataSource dataSource, String... settings) {
        this(ActorSystemSetup.create(BootstrapSetup.create(config("", settings)), new PostgresqlSetup(dataSource)));
    }

    private StoreClient(ActorSystemSetup setup) {
        system = ActorSystem.create("store", setup);
        store = PostgresqlStore.of(system);
    }

    static Config config(String url, String... settings) {
        return ConfigFactory.load(ConfigFactory.parseString(String.join("\n", settings))
                .atPath(PostgresqlSettings.ROOT)
                .withFallback(TestPostgresql.on(url)));
    }

    static ConditionFactory eventually() {
        return Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20));
    }

    static <T> T get(CompletionStage<T> result) {
        return result.toCompletableFuture()
                .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    static Throwable failureOf(CompletionStage<?> result) {
        Throwable failure = catchThrowable(() -> get(result));
        assertThat(failure).isInstanceOf(CompletionException.class);
        return failure.getCause();
    }

    /** Runs SQL on a connection of its own, and returns the first value of its result, or 0. */
    static long sql(String url, String sql) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            return statement.execute(sql) && statement.getResultSet().next()
                    ? statement.getResultSet().getLong(1)
                    : 0;
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /** Runs SQL in a transaction that stays open until the caller closes the connection. */
    static Connection begin(String url, String sql) throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
        return connection;
    }

    /** Returns a handle that holds the fence. */
    EntityJournal own(String id) {
        return ownAll(List.of(id)).get(0);
    }

    List<EntityJournal> ownAll(List<String> ids) {
        List<EntityJournal> journals = ids.stream().map(store::journalOf).toList();
        journals.stream().map(journal -> journal.acquireFence(0)).toList().forEach(StoreClient::get);
        return journals;
    }

    StateFence ownState(String id) {
        return get(store.states().acquireFence(id)).fence();
    }

    CompletableFuture<?> writeState(String id, StateFence fence, long revision, String state) {
        return store.states().write(id, fence, revision, serialize(state));
    }

    /** Acquires the fence of a state and returns its value. */
    Object recoverState(String id) {
        return get(store.states().acquireFence(id)).state().deserialize(SerializationExtension.get(system));
    }

    CompletableFuture<?> append(EntityJournal journal, long firstNr, String... payloads) {
        List<SerializedEvent> events = new ArrayList<>();
        for (String payload : payloads) {
            PersistentRepr event = PersistentRepr.apply(
                    payload, firstNr + events.size(), "", "", false, ActorRef.noSender(), "writer");
            events.add(new SerializedEvent(event, serialize(payload), SerializedValue.ABSENT));
        }
        return journal.append(events);
    }

    /** Returns the stored events without acquiring the fence. */
    List<Object> replay(String id) {
        List<Object> payloads = new ArrayList<>();
        get(store.journalOf(id).replay(1, Long.MAX_VALUE, Long.MAX_VALUE, event -> payloads.add(event.payload())));
        return payloads;
    }

    CompletionStage<List<EntityEvent<Object>>> read(String type, EventOffset after, int count) {
        return EventLog.of(system).events(type, Slices.ALL, after).take(count).runWith(Sink.seq(), system);
    }

    /**
     * Returns a live collection of a type's events. After a failure it continues from the last offset, as a consumer
     * does.
     */
    Queue<EntityEvent<Object>> follow(String type) {
        Queue<EntityEvent<Object>> events = new ConcurrentLinkedQueue<>();
        AtomicReference<EventOffset> offset = new AtomicReference<>(EventOffset.START);
        RestartSource.onFailuresWithBackoff(
                        RestartSettings.create(Duration.ofMillis(50), Duration.ofMillis(200), 0),
                        () -> EventLog.of(system)
                                .events(type, Slices.ALL, offset.get())
                                .map(event -> {
                                    offset.set(event.offset());
                                    events.add(event);
                                    return event;
                                }))
                .to(Sink.ignore())
                .run(system);
        return events;
    }

    Optional<StoreFault> fault() {
        return store.database().fault();
    }

    SerializedValue serialize(String value) {
        return SerializedValue.serialize(SerializationExtension.get(system), value);
    }

    @Override
    public void close() {
        system.terminate();
        get(system.getWhenTerminated());
    }
}
