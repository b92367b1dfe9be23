package dev.muster.runtime.tls;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.Tally;
import dev.muster.runtime.TlsSettings;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotates the certificate authority and the certificates of three nodes while they serve requests. */
@Tag("real-time")
class ReplacedCertificatesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final int ENTITIES = 30;

    private final List<Node> nodes = new ArrayList<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private volatile boolean isOver;

    @TempDir
    private Path folder;

    private TestCertificates authorities;

    @AfterEach
    void stop() {
        isOver = true;
        nodes.parallelStream().forEach(Node::close);
    }

    @Test
    @Tag("slow")
    void all_certificates_and_their_authority_are_replaced_under_load() throws Exception {
        authorities = new TestCertificates(folder);
        authorities.found("old");
        authorities.found("new");
        for (int i = 0; i < 3; i++) {
            authorities.issue("old-" + i, "old", "-validity 100");
            authorities.issue("new-" + i, "new", "-validity 200");
            start(mount("node-" + i, "old-" + i, "old"));
        }
        List<Node> three = List.copyOf(nodes);
        SSLContext formerPeer = context(mount("former", "old-0", "old", "new"));
        CompletableFuture<?> load =
                CompletableFuture.allOf(three.stream().map(this::load).toArray(CompletableFuture[]::new));

        replaceAll("old-", "old", "new");
        awaitOfEach(context(mount("between", "new-0", "old")), "old-");
        replaceAll("new-", "old", "new");
        awaitOfEach(formerPeer, "new-");
        replaceAll("new-", "new");
        for (Node node : three) {
            await().atMost(PATIENCE).until(() -> shownBy(node, formerPeer).isEmpty());
        }
        long before = acknowledged.get();
        await().atMost(PATIENCE).until(() -> load.isDone() || acknowledged.get() > before + ENTITIES);
        isOver = true;
        load.join();

        // The fourth node can join only if the other three also present their new certificates on outgoing connections.
        Node fourth = start(mount("node-3", "new-0", "new"));
        assertThat(IntStream.range(0, ENTITIES)
                        .mapToLong(id -> fourth.entity(Tally.class, "t" + id).await(new Tally.Get()))
                        .sum())
                .isEqualTo(acknowledged.get());
        assertThat(fourth.membership().members()).hasSize(4);
        for (int i = 0; i < 3; i++) {
            assertThat(NodeCertificates.of(three.get(i).system()).expiry())
                    .contains(authorities.certificate("new-" + i).getNotAfter().toInstant());
        }
    }

    @Test
    void a_node_without_tls_has_no_expiry() {
        nodes.add(Node.named("demo").start());

        assertThat(NodeCertificates.of(nodes.get(0).system()).expiry()).isEmpty();
    }

    private Node start(TlsSettings tls) {
        Node.Builder builder = Node.named("demo").tls(tls).data(folder.resolve("data"));
        if (!nodes.isEmpty()) {
            builder.seeds(nodes.get(0).self().node().address());
        }
        Node node =
                builder.entity(Tally.class, Tally::new).joinTimeout(PATIENCE).start();
        nodes.add(node);
        return node;
    }

    /** Sends requests until the test is over. The future fails as soon as a request fails. */
    private CompletableFuture<Void> load(Node node) {
        return CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; !isOver; i++) {
                        node.entity(Tally.class, "t" + i % ENTITIES).await(new Tally.Add(1));
                        acknowledged.incrementAndGet();
                    }
                },
                task -> new Thread(task, "load").start());
    }

    /** Overwrites the first node's files in place, and updates those of the other two as Kubernetes would. */
    private void replaceAll(String prefix, String... trusted) throws Exception {
        write(folder.resolve("node-0"), prefix + 0, trusted);
        mount("node-1", prefix + 1, trusted);
        mount("node-2", prefix + 2, trusted);
    }

    /**
     * Writes the stores as the kubelet mounts a secret: each file is a symbolic link through {@code ..data}, which
     * links to the current version.
     */
    private TlsSettings mount(String name, String key, String... trusted) throws Exception {
        Path volume = Files.createDirectories(folder.resolve(name));
        Path version = Files.createTempDirectory(volume, "..version");
        write(version, key, trusted);
        Path link = Files.createSymbolicLink(volume.resolve("..data_tmp"), version.getFileName());
        Files.move(link, volume.resolve("..data"), ATOMIC_MOVE);
        TlsSettings files = TestCertificates.storesIn(volume);
        for (Path file : List.of(files.keyStore(), files.trustStore())) {
            if (!Files.isSymbolicLink(file)) {
                Files.createSymbolicLink(file, Path.of("..data").resolve(file.getFileName()));
            }
        }
        return files;
    }

    private void write(Path place, String key, String... trusted) throws Exception {
        TlsSettings files = TestCertificates.storesIn(place);
        Files.write(files.keyStore(), authorities.keyStore(key));
        Files.write(files.trustStore(), authorities.trustStore(trusted));
    }

    private void awaitOfEach(SSLContext peer, String prefix) {
        for (int i = 0; i < 3; i++) {
            Node node = nodes.get(i);
            await().atMost(PATIENCE).until(() -> shownBy(node, peer), Optional.of("CN=" + prefix + i)::equals);
        }
    }

    /**
     * Creates a client context. Tests reuse it across connections, so that it resumes TLS sessions if a node allows
     * that.
     */
    private static SSLContext context(TlsSettings files) throws Exception {
        TlsStores stores =
                new TlsStores(TlsStores.FileSnapshot.readConsistently(TlsFiles.of(files)), TestCertificates.PASSWORD);
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(stores.keyManagers(), stores.trustManagers(), null);
        return context;
    }

    /**
     * Returns the subject of the certificate that the node presents on a new connection, or empty if the node closes
     * the connection, which is how TLS 1.3 rejects a client.
     */
    private static Optional<String> shownBy(Node node, SSLContext peer) {
        var contact = node.self().node().contactPoint();
        try (SSLSocket socket = (SSLSocket) peer.getSocketFactory().createSocket(contact.host(), contact.port())) {
            socket.startHandshake();
            String shown = socket.getSession().getPeerPrincipal().getName();
            socket.setSoTimeout(500);
            try {
                return socket.getInputStream().read() < 0 ? Optional.empty() : Optional.of(shown);
            } catch (SocketTimeoutException kept) {
                return Optional.of(shown);
            }
        } catch (IOException refused) {
            return Optional.empty();
        }
    }
}
