package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that need a dedicated Cassandra server: one that requires TLS and authentication, and one that is killed. */
class DedicatedCassandraIT {
    private static final String SECRET = "changeit";

    @Test
    @Tag("chaos")
    void a_node_resumes_using_a_cassandra_server_that_was_killed_and_restarted(@TempDir Path folder)
            throws IOException, InterruptedException {
        OnCassandra.requireServer();
        CassandraServer server = CassandraServer.start(folder, 0);
        String address = server.address();
        CassandraStore.check(reaching(server));
        Node.Builder builder = Node.named("own").cassandra(CassandraServer.DATACENTER, address);
        try (Node node = builder.entity(Ledger.class, Ledger::new).start()) {
            assertThat(add(node, 1)).isTrue();
            server.close();
            assertThat(add(node, 2)).isFalse();

            server = CassandraServer.start(folder, Integer.parseInt(address.substring(address.indexOf(':') + 1)));

            await().atMost(Cluster.PATIENCE).until(() -> add(node, 3));
            assertThat(LedgerRequests.lines(node, "a"))
                    .extracting(Ledger.Line::sequence)
                    .as("a server that is alone may lose what it was told in the tenth of a second before it is killed")
                    .isIn(List.of(1L, 3L), List.of(3L));
        } finally {
            server.close();
        }
    }

    private static boolean add(Node node, long sequence) {
        return LedgerRequests.add(node, new LedgerRequests.Burst("a", "test", sequence, 1, LedgerRequests.PATIENTLY))
                        .get(0)
                        .kind()
                == LedgerRequests.Answer.Kind.DONE;
    }

    @Test
    @Tag("chaos")
    void driver_settings_determine_whether_the_server_grants_access(@TempDir Path folder)
            throws IOException, InterruptedException {
        OnCassandra.requireServer();
        Path keys = folder.resolve("keys.p12");
        makeKeys(keys);
        try (CassandraServer server =
                CassandraServer.startWithSettings("""
                authenticator: PasswordAuthenticator
                client_encryption_options:
                  enabled: true
                  optional: false
                  require_client_auth: true
                  keystore: %1$s
                  keystore_password: %2$s
                  truststore: %1$s
                  truststore_password: %2$s
                  store_type: PKCS12
                """.formatted(keys, SECRET), folder.resolve("server"))) {
            Config plain = reaching(server);
            Config encrypted =
                    ConfigFactory.parseString("""
                    datastax-java-driver.advanced.ssl-engine-factory {
                      class = DefaultSslEngineFactory
                      keystore-path = "%1$s"
                      keystore-password = %2$s
                      truststore-path = "%1$s"
                      truststore-password = %2$s
                    }
                    """.formatted(keys, SECRET)).withFallback(plain);

            assertThat(CassandraStore.check(as("cassandra", "cassandra", encrypted)))
                    .isNotEmpty();
            assertThatThrownBy(() -> CassandraStore.check(as("cassandra", "guessed", encrypted)))
                    .hasMessageStartingWith("Cassandra rejected the user name or password");
            assertThatThrownBy(() -> CassandraStore.check(as("cassandra", "cassandra", plain)))
                    .hasMessageStartingWith("No Cassandra server responds at [" + server.address() + "]");
        }
    }

    private static Config reaching(CassandraServer server) {
        return ConfigFactory.parseString("""
                muster.persistence.cassandra.schema = created
                datastax-java-driver.basic.contact-points = ["%s"]
                datastax-java-driver.basic.load-balancing-policy.local-datacenter = %s
                """.formatted(server.address(), CassandraServer.DATACENTER))
                .withFallback(ConfigFactory.load());
    }

    private static Config as(String user, String password, Config config) {
        return ConfigFactory.parseString("""
                datastax-java-driver.advanced.auth-provider {
                  class = PlainTextAuthProvider
                  username = %s
                  password = %s
                }
                """.formatted(user, password)).withFallback(config);
    }

    /** Creates one key pair that both client and server use as key and as trusted certificate. */
    private static void makeKeys(Path file) throws IOException, InterruptedException {
        String keytool =
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        List<String> command = List.of(
                keytool,
                "-genkeypair",
                "-alias",
                "node",
                "-keyalg",
                "EC",
                "-dname",
                "CN=muster",
                "-ext",
                "san=ip:127.0.0.1",
                "-storetype",
                "PKCS12",
                "-keystore",
                file.toString(),
                "-storepass",
                SECRET);
        assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
    }
}
