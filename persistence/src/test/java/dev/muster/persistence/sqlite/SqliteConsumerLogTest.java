package dev.muster.persistence.sqlite;

import com.typesafe.config.Config;
import dev.muster.persistence.ConsumerLogContract;
import dev.muster.persistence.store.DatabaseStore;
import java.nio.file.Path;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class SqliteConsumerLogTest extends ConsumerLogContract {
    @TempDir
    static Path folder;

    @Override
    protected Config config() {
        return SqliteConfig.on(folder.resolve("journal.db"));
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return SqliteStore.of(system);
    }
}
