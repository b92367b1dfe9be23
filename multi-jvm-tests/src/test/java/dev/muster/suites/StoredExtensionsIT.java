package dev.muster.suites;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A current node opens the store of a {@link NewerMuster}, as after a rollback. */
@Tag("extended")
class StoredExtensionsIT {
    @BeforeAll
    static void unpack() throws IOException {
        NewerMuster.unpack();
    }

    /** One test covers both marks, because each start of a node takes seconds. */
    @Test
    @ClusterTest(nodes = 1, entities = Visits.class, release = NewerMuster.FOLDER)
    void a_write_preserves_optional_extensions_and_a_required_one_stops_only_its_entity(Cluster cluster)
            throws SQLException, IOException {
        cluster.awaitAllUp();
        ClusterNode node = cluster.node("n1");
        visit(node, "optional", "ann");
        visit(node, "required", "ann");
        node.run(member -> System.setProperty(NewerMuster.IS_REQUIRED, "true"));
        visit(node, "required", "bob");
        node.run(member -> System.clearProperty(NewerMuster.IS_REQUIRED));
        int extensions = countExtensions(readState(node, "optional"));
        String required = readState(node, "required");
        assertThat(extensions).isPositive();

        UpgradeInFlightIT.replace(cluster, node, Release.present());

        assertThatThrownBy(() -> visit(node, "required", "cem")).hasMessageContaining("NotOwner: Visits [required]");
        assertThat(Files.readString(node.log()))
                .contains("written by a newer release of Muster, and requires extension " + NewerMuster.TAG);
        assertThat(readState(node, "required")).isEqualTo(required);
        assertThat(visit(node, "optional", "ann")).as("the stored reply").isEqualTo(1);
        assertThat(visit(node, "optional", "bob")).isEqualTo(2);
        assertThat(readState(node, "optional")).contains("bob");
        assertThat(countExtensions(readState(node, "optional"))).isEqualTo(extensions);
    }

    /** The visitor is also the idempotency key, so that the state has a stored reply. */
    private static int visit(ClusterNode client, String id, String visitor) {
        return client.call(node -> node.entity(Visits.class, id).once(visitor).await(new Visits.Visit(visitor)));
    }

    private static int countExtensions(String state) {
        return state.split(NewerMuster.CONTENT, -1).length - 1;
    }

    /** Returns the stored bytes, with one character for each. */
    private static String readState(ClusterNode host, String id) throws SQLException {
        String file = host.call(node -> node.settings()
                .storage()
                .data()
                .resolve("journal.db")
                .toAbsolutePath()
                .toString());
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file + "?busy_timeout=60000");
                PreparedStatement query =
                        connection.prepareStatement("SELECT payload FROM state WHERE persistence_id = ?")) {
            query.setString(1, "Visits|" + id);
            try (ResultSet row = query.executeQuery()) {
                assertThat(row.next()).as("%s is stored", id).isTrue();
                return new String(row.getBytes(1), ISO_8859_1);
            }
        }
    }
}
