package dev.muster.spring.test;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.node.BuilderAccess;
import dev.muster.runtime.startup.StartupPlan;
import dev.muster.spring.NodeCustomizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.util.FileSystemUtils;

/**
 * The customizer behind {@link AutoConfigureTestNode}. It is imported as an auto-configuration, so it runs after the
 * application's customizers and overrides them.
 */
final class TestNode implements NodeCustomizer, DisposableBean {
    private static final Map<String, Object> ISOLATION_SETTINGS = Map.of(
            "muster.api.port", -1,
            "muster.cluster-name", "test",
            "muster.discovery.method", "seeds",
            "muster.downing.strategy", "keep-majority",
            "muster.store", "sqlite",
            "muster.tls.certificate", "",
            "muster.tls.key-store", "",
            "muster.tls.trust-store", "",
            "muster.web-port", -1,
            "muster.web-token-file", "");

    private static final Map<String, Object> WITHOUT_WEB_TLS = Map.of(
            "muster.web-tls.certificate", "",
            "muster.web-tls.key-store", "",
            "muster.web-tls.password", "",
            "muster.web-tls.trust-store", "");

    private final Path dataDirectory;

    TestNode() throws IOException {
        dataDirectory = Files.createTempDirectory("muster-test-");
    }

    @Override
    public void customize(Node.Builder builder) {
        builder.settings(ISOLATION_SETTINGS)
                .settings(Map.of(StartupPlan.TEST_NODE_KEY, true))
                .settings(WITHOUT_WEB_TLS)
                .host("127.0.0.1")
                .port(0)
                .bind("", -1)
                .seeds()
                .initialNodes(0)
                .profile(Profile.LOCAL)
                .data(dataDirectory);
        BuilderAccess.removeViewDatabase(builder);
    }

    @Override
    public void destroy() throws IOException {
        FileSystemUtils.deleteRecursively(dataDirectory);
    }
}
