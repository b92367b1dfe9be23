package dev.muster.runtime.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.upgrade.ReleasedStoresTest.AfterCrash;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithArchives;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithContexts;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithErasures;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithGraphs;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithNotes;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithSchedules;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithViews;
import dev.muster.runtime.upgrade.ReleasedStoresTest.WithWork;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/**
 * Runs the tests of {@link ReleasedStoresTest} on a copy of each released keyspace. A copy has only the tables of its
 * release, and the node may not create any, so these tests fail if the current version needs a schema change. Only
 * the first release lacks a table, which {@code ctl schema --apply} adds.
 */
@Tag("real-time")
@Tag("slow")
class ReleasedCassandraStoresTest {
    @Nested
    class CassandraOf9d59e53 extends ReleasedStoresTest.WithEntities {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            CassandraDatabase database = cassandra("9d59e53-cassandra");
            database.applySchema();
            return database;
        }
    }

    @Nested
    class CassandraOfFa4e619f extends WithWork implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandra("fa4e619f-cassandra");
        }
    }

    @Nested
    class CassandraOf1e402c5a extends WithGraphs implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandra("1e402c5a-cassandra");
        }
    }

    @Nested
    class CassandraOfB0dbc0ff extends WithViews implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandraWithViews("b0dbc0ff-cassandra", directory);
        }
    }

    @Nested
    class CassandraOfD7d4f6ee extends WithSchedules implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandraWithViews("d7d4f6ee-cassandra", directory);
        }
    }

    @Nested
    class CassandraOf846288a6 extends WithContexts implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandraWithViews("846288a6-cassandra", directory);
        }
    }

    @Nested
    class CassandraOf439c92586 extends WithNotes implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandraWithViews("439c92586-cassandra", directory);
        }
    }

    @Nested
    class CassandraOfBd94942b2 extends WithArchives {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandraWithViews("bd94942b2-cassandra", directory);
        }
    }

    @Nested
    class TableVersion2OfBd94942b2 extends WithArchives {
        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandraWithViews("bd94942b2-cassandra2", directory);
        }
    }

    @Nested
    class CrashedCassandraOfBd94942b2 extends AfterCrash {
        CrashedCassandraOfBd94942b2() {
            super(CrashWriter.ANSWERING_MARK, CrashWriter.CHALLENGE_MARK);
        }

        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandra("bd94942b2-crashed-cassandra");
        }
    }

    @Nested
    class CrashedTableVersion2OfBd94942b2 extends AfterCrash {
        CrashedTableVersion2OfBd94942b2() {
            super(CrashWriter.ANSWERING_MARK, CrashWriter.CHALLENGE_MARK);
        }

        @Override
        StoreDatabase open(Path directory) throws IOException, InterruptedException {
            return cassandra("bd94942b2-crashed-cassandra2");
        }
    }

    private static CassandraDatabase cassandraWithViews(String name, Path directory)
            throws IOException, InterruptedException {
        String views = ReleasedStoresTest.restore(name + "-views.dump", directory);
        CassandraDatabase database = cassandra(name);
        database.useViewDatabase(views);
        return database;
    }

    private static CassandraDatabase cassandra(String name) throws IOException, InterruptedException {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        String keyspace = "released_" + UUID.randomUUID().toString().substring(0, 8);
        try (InputStream dump = ReleasedCassandraStoresTest.class.getResourceAsStream(name + ".cql")) {
            return new CassandraDatabase(
                    SharedCassandraServer.findOrStart().address(),
                    keyspace,
                    CassandraDump.statementsOf(new String(dump.readAllBytes(), UTF_8)));
        }
    }
}
