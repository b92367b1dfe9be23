package dev.muster.persistence.memory;

import com.typesafe.config.Config;
import dev.muster.persistence.SnapshotStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class InMemorySnapshotStoreTest extends SnapshotStoreContract {
    @Override
    protected Config snapshotStore() {
        return InMemoryConnection.PLUGINS;
    }
}
