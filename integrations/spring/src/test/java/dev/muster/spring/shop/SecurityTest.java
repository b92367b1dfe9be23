package dev.muster.spring.shop;

import static dev.muster.spring.shop.RunningShop.send;
import static dev.muster.spring.shop.RunningShop.status;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the shop behind the filter chains of {@link ShopSecurity}. */
@Tag("slow")
@Tag("real-time")
class SecurityTest {
    private static final String TOKEN = "a-token-for-the-tests-of-the-shop";
    private static final String CHANGE = "/muster/log?level=error&logger=shop";

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OnManagementPort {
        private RunningShop shop;

        @BeforeAll
        void start(@TempDir Path data) throws IOException {
            shop = RunningShop.start(
                    data,
                    "shop.secured=true",
                    "management.server.port=0",
                    "management.server.address=127.0.0.1",
                    tokenSetting(data));
        }

        @AfterAll
        void stop() {
            shop.close();
        }

        @ParameterizedTest
        @ValueSource(strings = {"/muster/status", "/muster/locks", "/metrics", "/ready"})
        void a_page_needs_the_token_or_a_login(String path) {
            assertThat(status(bearer(shop.management(path), TOKEN))).isEqualTo(200);
            assertThat(status(json(shop.management(path)))).isEqualTo(401);
            assertThat(status(bearer(shop.management(path), TOKEN + "x"))).isEqualTo(401);
        }

        @Test
        void a_change_with_the_token_needs_no_csrf_token() {
            assertThat(send(bearer(post(shop.management(CHANGE)), TOKEN)).body())
                    .contains("\"logger\":\"shop\"");
        }

        @Test
        void only_operators_see_the_console() {
            assertThat(status(login(shop.management("/console/"), "operator"))).isEqualTo(200);
            assertThat(status(login(shop.management("/console/"), "customer"))).isEqualTo(403);
        }

        @Test
        void the_console_serves_its_reports_to_operators_and_its_workflows_with_the_token() {
            assertThat(send(login(shop.management("/console/graph.js"), "operator"))
                            .body())
                    .contains("drawGraph");
            assertThat(send(login(shop.management("/console/stuck-workflows"), "operator"))
                            .body())
                    .contains("\"total\":0");
            assertThat(status(login(shop.management("/console/full/workflow-types"), "operator")))
                    .isEqualTo(401);
            assertThat(status(bearer(shop.management("/console/full/workflow-types"), TOKEN)))
                    .isEqualTo(200);
            assertThat(send(bearer(shop.management("/console/full/workflow?type=Cart&id=1"), TOKEN))
                            .body())
                    .contains("no workflow type [Cart]");
        }

        @Test
        void a_login_does_not_replace_the_token() {
            assertThat(send(login(shop.management("/muster/locks"), "operator")).body())
                    .contains("this route requires the token");
        }

        @Test
        void probes_need_no_credentials() {
            assertThat(status(shop.management("/actuator/health/readiness"))).isEqualTo(200);
        }

        @Test
        void the_token_grants_no_access_to_other_paths() {
            assertThat(status(bearer(shop.management("/actuator"), TOKEN))).isEqualTo(401);
            assertThat(status(bearer(shop.application("/decisions"), TOKEN))).isEqualTo(401);
            assertThat(status(bearer(shop.application("/muster/status"), TOKEN)))
                    .isEqualTo(401);
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OnSharedPort {
        private RunningShop shop;
        private Path tokenFile;

        @BeforeAll
        void start(@TempDir Path data) throws IOException {
            tokenFile = data.resolve("token");
            shop = RunningShop.start(
                    data,
                    "shop.secured=true",
                    "management.muster.pages.enabled=true",
                    "server.servlet.context-path=/shop",
                    tokenSetting(data));
        }

        @AfterAll
        void stop() {
            shop.close();
        }

        @Test
        void a_change_with_the_token_passes_below_a_context_path() {
            assertThat(status(bearer(post(shop.application("/shop" + CHANGE)), TOKEN)))
                    .isEqualTo(200);
        }

        @ParameterizedTest
        @ValueSource(strings = {"/shop/decisions", "/shop/console/own.txt", "/shop/muster/servlet"})
        void application_handlers_at_muster_paths_keep_the_applications_security_rules(String path) {
            assertThat(status(bearer(shop.application(path), TOKEN))).isEqualTo(401);
            assertThat(status(login(shop.application(path), "customer"))).isEqualTo(200);
        }

        @Test
        void a_replaced_token_stops_working_at_once() throws IOException {
            Files.writeString(tokenFile, "the-next-token-of-the-shop");
            try {
                HttpRequest.Builder members = shop.application("/shop/muster/members");

                assertThat(status(bearer(members.copy(), TOKEN))).isEqualTo(401);
                assertThat(status(bearer(members, "the-next-token-of-the-shop")))
                        .isEqualTo(200);
            } finally {
                Files.writeString(tokenFile, TOKEN);
            }
        }
    }

    @Test
    void a_node_without_a_token_shows_its_pages_only_to_operators(@TempDir Path data) {
        try (RunningShop shop = RunningShop.start(data, "shop.secured=true", "management.muster.pages.enabled=true")) {
            HttpRequest.Builder members = shop.application("/muster/members");

            assertThat(status(json(members.copy()))).isEqualTo(401);
            assertThat(status(bearer(members.copy(), ""))).isEqualTo(401);
            assertThat(status(bearer(members.copy(), TOKEN))).isEqualTo(401);
            assertThat(status(login(members.copy(), "operator"))).isEqualTo(200);
        }
    }

    private static String tokenSetting(Path data) throws IOException {
        return "muster.web-token-file=" + Files.writeString(data.resolve("token"), TOKEN);
    }

    private static HttpRequest.Builder post(HttpRequest.Builder request) {
        return request.POST(HttpRequest.BodyPublishers.noBody());
    }

    private static HttpRequest.Builder json(HttpRequest.Builder request) {
        return request.header("Accept", "application/json");
    }

    private static HttpRequest.Builder bearer(HttpRequest.Builder request, String token) {
        return json(request).header("Authorization", "Bearer " + token);
    }

    private static HttpRequest.Builder login(HttpRequest.Builder request, String user) {
        return request.header(
                "Authorization", "Basic " + Base64.getEncoder().encodeToString((user + ":pw").getBytes(UTF_8)));
    }
}
