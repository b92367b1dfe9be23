package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.store.EntityJournal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Appends unique events to a few entities without pause, recovers an entity after each failure, and remembers every
 * outcome.
 */
final class WriteLoad implements AutoCloseable {
    private static final int ENTITIES = 8;

    private final List<Thread> writers = new ArrayList<>();
    private final Map<String, String> acknowledgedByKey = new ConcurrentHashMap<>();
    private final Set<String> rejected = ConcurrentHashMap.newKeySet();
    private final Set<String> unknown = ConcurrentHashMap.newKeySet();
    private final Queue<EntityEvent<Object>> logged;
    private final StoreClient reader;
    private volatile boolean isStopped;

    /** Starts the load. Several clients write to the same entities, and so take them from each other. */
    WriteLoad(StoreClient... clients) {
        reader = clients[0];
        logged = reader.follow("Load");
        for (StoreClient client : clients) {
            for (int i = 0; i < ENTITIES; i++) {
                String id = "Load|" + i;
                writers.add(new Thread(() -> write(client, id)));
            }
        }
        writers.forEach(Thread::start);
    }

    void awaitWrites(int count) {
        int goal = acknowledgedByKey.size() + count;
        eventually().until(() -> acknowledgedByKey.size() >= goal);
    }

    int rejectedWrites() {
        return rejected.size();
    }

    int failedWrites() {
        return rejected.size() + unknown.size();
    }

    /** Stops the load, and checks the journals against the outcomes and the event log against the journals. */
    void verify() {
        close();
        Map<String, Object> storedByKey = new HashMap<>();
        Map<String, List<Object>> journals = new HashMap<>();
        for (int i = 0; i < ENTITIES; i++) {
            String id = "Load|" + i;
            reader.own(id);
            List<Object> events = reader.replay(id);
            journals.put(id, events);
            for (int nr = 1; nr <= events.size(); nr++) {
                storedByKey.put(id + "#" + nr, events.get(nr - 1));
            }
        }
        journals.values().removeIf(List::isEmpty);
        Set<Object> stored = new HashSet<>(storedByKey.values());
        assertThat(acknowledgedByKey)
                .allSatisfy((key, event) -> assertThat(storedByKey.get(key)).isEqualTo(event));
        assertThat(stored).hasSameSizeAs(storedByKey.keySet()).noneMatch(rejected::contains);
        eventually().until(() -> logged.size() >= stored.size());
        Map<String, List<Object>> read = new HashMap<>();
        logged.forEach(event -> read.computeIfAbsent(event.persistenceId(), id -> new ArrayList<>())
                .add(event.event()));
        assertThat(read).isEqualTo(journals);
    }

    @Override
    public void close() {
        isStopped = true;
        eventually().until(() -> writers.stream().noneMatch(Thread::isAlive));
    }

    private void write(StoreClient client, String id) {
        while (!isStopped) {
            String event = null;
            try {
                EntityJournal journal = client.store.journalOf(id);
                for (long nr = get(journal.acquireFence(0)) + 1; !isStopped; nr++) {
                    event = UUID.randomUUID().toString();
                    get(client.append(journal, nr, event));
                    acknowledgedByKey.merge(id + "#" + nr, event, (first, second) -> "acknowledged twice");
                }
            } catch (CompletionException failed) {
                if (event != null) {
                    (failed.getCause() instanceof UnknownOutcomeException ? unknown : rejected).add(event);
                }
                LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(20_000_000));
            }
        }
    }
}
