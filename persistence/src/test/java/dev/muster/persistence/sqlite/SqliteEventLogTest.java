package dev.muster.persistence.sqlite;

import com.typesafe.config.Config;
import dev.muster.persistence.EventLogContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class SqliteEventLogTest extends EventLogContract {
    @TempDir
    static Path folder;

    @Override
    protected Config journal() {
        return SqliteConfig.on(folder.resolve("journal.db"));
    }
}
