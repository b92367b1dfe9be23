package dev.muster.persistence.memory;

import com.typesafe.config.Config;
import dev.muster.persistence.FenceContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class InMemoryFenceTest extends FenceContract {
    @Override
    protected Config journal() {
        return InMemoryConnection.PLUGINS;
    }
}
