package dev.muster.persistence.sqlite;

import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStoreContract;
import java.nio.file.Path;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.io.TempDir;

class SqliteViewStoreTest extends ViewStoreContract {
    @TempDir
    private static Path folder;

    private ActorSystem system;

    @Override
    protected ViewStore openStore() {
        system = PluginFixture.start(SqliteConfig.on(folder.resolve("journal.db")));
        return SqliteStore.of(system).viewStore().orElseThrow();
    }

    @Override
    protected void closeStore() {
        PluginFixture.stop(system);
    }
}
