package dev.muster.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.settings.NodeSettings;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class PageAccessPolicyTest {
    @ParameterizedTest(name = "web-insecure {0}, at {1}, by the name {2} => {3}")
    @CsvSource({
        "false, 127.0.0.1,       localhost:8081,     admitted",
        "false, 0:0:0:0:0:0:0:1, [::1]:8081,         admitted",
        "false, 127.0.0.1,       '',                 admitted",
        "false, 127.0.0.1,       other.example:8081, muster.web-names",
        "false, 10.0.0.5,        localhost:8081,     muster.web-insecure",
        "true,  10.0.0.5,        10.0.0.5:8081,      admitted",
        "true,  10.0.0.5,        Ops.Shop.example,   admitted",
        "true,  10.0.0.5,        other.example,      muster.web-names"
    })
    void applies_the_access_restrictions_of_the_nodes_own_web_server(
            boolean isInsecure, String arrivedAt, String host, String expected) {
        PageAccessPolicy accessPolicy =
                new PageAccessPolicy(new NodeSettings.Web("127.0.0.1", -1, List.of("ops.shop.example"), isInsecure));

        assertThat(accessPolicy.findRejectionReason(arrivedAt, host).orElse("admitted"))
                .contains(expected);
    }
}
