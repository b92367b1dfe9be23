package dev.muster.persistence.memory;

import com.typesafe.config.Config;
import dev.muster.persistence.JournalContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class InMemoryJournalTest extends JournalContract {
    @Override
    protected Config journal() {
        return InMemoryConnection.PLUGINS;
    }
}
