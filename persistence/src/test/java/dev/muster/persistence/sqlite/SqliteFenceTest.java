package dev.muster.persistence.sqlite;

import com.typesafe.config.Config;
import dev.muster.persistence.FenceContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the fence contract with two journals on one file. They act as two nodes, but share this JVM's writer. */
@Tag("real-time")
class SqliteFenceTest extends FenceContract {
    @TempDir
    static Path folder;

    @Override
    protected Config journal() {
        return SqliteConfig.on(folder.resolve("journal.db"));
    }
}
