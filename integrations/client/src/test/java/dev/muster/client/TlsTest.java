package dev.muster.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.client.Shop.Counter;
import dev.muster.sharding.NotOwner;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class TlsTest extends FakeServerFixture {
    private static SSLContext context;

    @BeforeAll
    static void createCertificate(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("keys.p12");
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=test",
                        "-ext",
                        "san=ip:127.0.0.1",
                        "-storepass",
                        "changeit",
                        "-keystore",
                        file.toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        assertThat(keytool.waitFor()).isZero();
        KeyStore store = KeyStore.getInstance(file.toFile(), "changeit".toCharArray());
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, "changeit".toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    }

    private FakeServer tlsServer() throws IOException {
        return closeLater(new FakeServer(
                context.getServerSocketFactory().createServerSocket(0, 50, InetAddress.getLoopbackAddress()),
                "https",
                FakeServer.reply("1")));
    }

    @Test
    void a_server_is_trusted_through_the_given_context() throws Exception {
        assertThat(counter(builder(tlsServer().url()).sslContext(context)).await(new Counter.Get()))
                .isEqualTo(1);
    }

    @Test
    void an_ask_to_an_untrusted_server_had_no_effect() throws Exception {
        FakeServer server = tlsServer();

        assertThat(failureOf(counter(server.url()).ask(new Counter.Get(), Duration.ofSeconds(2))))
                .isInstanceOf(NotOwner.class);
        assertThat(server.received()).isEmpty();
    }
}
