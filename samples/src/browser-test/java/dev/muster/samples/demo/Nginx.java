package dev.muster.samples.demo;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An nginx process that balances requests across nodes, and responds with 502 while none of them listens. The test is
 * skipped if nginx is not installed.
 */
final class Nginx implements AutoCloseable {
    private static final Path PROGRAM = Path.of("/usr/sbin/nginx");

    private static final String CONFIGURATION = """
            daemon off;
            master_process off;
            pid nginx.pid;
            events { worker_connections 2048; }
            http {
              log_format requests '$status $uri';
              access_log access.log requests;
              client_body_temp_path body;
              proxy_temp_path proxy;
              fastcgi_temp_path fastcgi;
              uwsgi_temp_path uwsgi;
              scgi_temp_path scgi;
              %s
            }
            """;

    private static final String SITE = """
            upstream pages { %s }
            upstream api { %s }
            server {
              listen 127.0.0.1:%d;
              proxy_read_timeout 32s;
              proxy_http_version 1.1;
              proxy_set_header Host $http_host;
              proxy_set_header Upgrade $http_upgrade;
              proxy_set_header Connection upgrade;
              location / { proxy_pass http://pages; }
              location /entities/ { proxy_pass http://api; }
            }
            """;

    /** A finished request. */
    record Request(int status, String path) {}

    private final Path directory;
    private final int port = ShopCluster.findFreePort();
    private ChildJvm process;

    Nginx(Path parent, URI node) throws IOException {
        this(parent, List.of(node), List.of(node));
    }

    /** Sends the paths under {@code /entities/} to the API ports, and all others to the web ports. */
    Nginx(Path parent, List<URI> webPorts, List<URI> apiPorts) throws IOException {
        this(parent);
        start(webPorts, apiPorts);
    }

    private Nginx(Path parent) throws IOException {
        assumeTrue(Files.isExecutable(PROGRAM), PROGRAM + " is not installed");
        directory = Files.createTempDirectory(parent, "nginx");
    }

    /** Runs the guide's configuration with other addresses, and with further directives for the requests that it forwards. */
    static Nginx fromGuide(Path parent, List<URI> webPorts, String directives) throws IOException {
        String guide = Files.readString(Path.of("../docs/guides/web-pages.md"));
        int begin = guide.indexOf("upstream muster");
        Nginx nginx = new Nginx(parent);
        nginx.start(guide.substring(begin, guide.indexOf("```", begin))
                .replaceFirst(
                        "(server 10\\.[0-9.:]+;\\s*)+",
                        webPorts.stream()
                                .map(node -> "server " + node.getAuthority() + ";")
                                .collect(Collectors.joining()))
                .replace("listen 80;", "listen 127.0.0.1:" + nginx.port + ";")
                .replace("proxy_http_version", directives + "proxy_http_version"));
        return nginx;
    }

    URI address() {
        return URI.create("http://127.0.0.1:" + port + "/");
    }

    /** Restarts nginx in front of another node. */
    void switchTo(URI node) throws IOException {
        close();
        start(List.of(node), List.of(node));
    }

    List<Request> requests() throws IOException {
        String log = Files.readString(directory.resolve("access.log"));
        return log.substring(0, log.lastIndexOf('\n') + 1)
                .lines()
                .map(line -> line.split(" "))
                .map(fields -> new Request(Integer.parseInt(fields[0]), fields[1]))
                .toList();
    }

    /** Returns the path of each request that got status 502. */
    List<String> failedPaths() throws IOException {
        return requests().stream()
                .filter(request -> request.status() == 502)
                .map(Request::path)
                .toList();
    }

    @Override
    public void close() {
        process.kill();
    }

    private void start(List<URI> webPorts, List<URI> apiPorts) throws IOException {
        start(SITE.formatted(servers(webPorts), servers(apiPorts), port));
    }

    private void start(String site) throws IOException {
        Files.writeString(directory.resolve("nginx.conf"), CONFIGURATION.formatted(site));
        ProcessBuilder command = new ProcessBuilder(
                PROGRAM.toString(), "-p", directory.toString(), "-c", "nginx.conf", "-e", "error.log");
        process = ChildJvm.start("nginx", command, JvmOutputReader.unlogged(System.err::println, () -> {}));
        process.killOnParentDeath();
        await("nginx listens").atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        });
    }

    private static String servers(List<URI> nodes) {
        return nodes.stream()
                .map(node -> "server " + node.getAuthority() + " max_fails=0;")
                .collect(Collectors.joining(" "));
    }
}
