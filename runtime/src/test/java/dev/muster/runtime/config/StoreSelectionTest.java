package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.sqlite.SqliteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoreSelectionTest {
    private final List<String> refusals = new ArrayList<>();

    @TempDir
    Path data;

    @ParameterizedTest
    @CsvSource({
        "'', postgresql",
        "muster.store = ${?NOT_SET_ANYWHERE}, postgresql",
        "muster.store = sqlite, sqlite",
        "muster.store = cassandra, cassandra",
        "muster.persistence.postgresql.url = \" \", sqlite"
    })
    void a_url_selects_postgresql_unless_a_store_is_named(String application, String expected) {
        assertThat(select(application)).isEqualTo(expected);
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void a_url_beside_an_existing_sqlite_store_is_refused() {
        SqliteFile.check(data.resolve("journal.db"));

        select("");

        assertThat(refusals)
                .singleElement()
                .asString()
                .contains(data.resolve("journal.db").toString(), "muster.store", "journal copy")
                .doesNotContain("s3cret");
    }

    @Test
    void an_unreadable_journal_counts_as_a_store() throws IOException {
        Files.writeString(data.resolve("journal.db"), "damaged ".repeat(100));

        select("");

        assertThat(refusals).singleElement().asString().contains("journal.db");
    }

    @Test
    void naming_postgresql_leaves_an_existing_sqlite_store_behind() {
        SqliteFile.check(data.resolve("journal.db"));

        assertThat(select("muster.store = postgresql")).isEqualTo("postgresql");
        assertThat(refusals).isEmpty();
    }

    private String select(String application) {
        Config merged = SettingsReader.fromClassPath()
                .merge(
                        ConfigFactory.parseMap(Map.of("muster.cluster-name", "shop", "muster.data", data.toString())),
                        ConfigFactory.parseString(application),
                        Map.of("MUSTER_PERSISTENCE_POSTGRESQL_URL", "jdbc:postgresql:shop?password=s3cret"),
                        new Findings());
        Findings findings = new Findings();
        StoreSelection.checkExistingStore(merged, findings);
        findings.risks().forEach(risk -> refusals.add(risk.description()));
        return merged.getString("muster.store");
    }
}
