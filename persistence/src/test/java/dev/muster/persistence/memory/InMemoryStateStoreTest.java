package dev.muster.persistence.memory;

import com.typesafe.config.Config;
import dev.muster.persistence.StateStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class InMemoryStateStoreTest extends StateStoreContract {
    @Override
    protected Config stateStore() {
        return InMemoryConnection.PLUGINS;
    }
}
