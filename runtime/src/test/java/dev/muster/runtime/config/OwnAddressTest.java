package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnAddressTest {
    private static final String ON_POSTGRESQL =
            "muster { discovery.method = store, persistence.postgresql.url = \"jdbc:postgresql://localhost/shop\" }\n";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "jdbc:postgresql://db.internal/shop?user=a  | db.internal",
                "jdbc:postgresql://10.0.0.1:5432,10.0.0.2/a | 10.0.0.1",
                "jdbc:postgresql://[fd00::1]:5432/shop      | [fd00::1]",
                "jdbc:postgresql:shop                       |"
            })
    void the_first_server_of_a_url_is_the_host_of_the_store(String url, String host) {
        Config merged = merge("muster.persistence.postgresql.url = \"" + url + "\"");

        assertThat(OwnAddress.storeHost(merged).orElse(null)).isEqualTo(host);
    }

    @Test
    void the_first_contact_point_is_the_host_of_cassandra() {
        Config merged =
                merge("muster.store = cassandra, datastax-java-driver.basic.contact-points = [\"a:1\", \"b:1\"]");

        assertThat(OwnAddress.storeHost(merged)).hasValue("a");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "muster.port = 0                                            | 127.0.0.1",
                "muster { insecure = true, host = 127.0.0.1 }               | 127.0.0.1",
                "muster { insecure = true, store = sqlite }                 | 127.0.0.1",
                "muster { insecure = true, discovery.method = seeds }       | 127.0.0.1",
                "muster { insecure = true, bind-host = 10.0.0.5 }           | 10.0.0.5"
            })
    void no_address_is_detected_without_tls_or_against_a_setting(String settings, String host) {
        Config detected = OwnAddress.detect(merge(ON_POSTGRESQL + settings), false, warning -> {});

        assertThat(detected.getString("muster.host")).isEqualTo(host);
    }

    @Test
    void discovery_through_the_store_makes_lan_the_default_profile() {
        assertThat(merge(ON_POSTGRESQL).getString("muster.profile")).isEqualTo("lan");
        assertThat(merge(ON_POSTGRESQL).getString("muster.downing.profile")).isEqualTo("lan");
        assertThat(merge(ON_POSTGRESQL + "muster.profile = wan").getString("muster.swim.profile"))
                .isEqualTo("wan");
    }

    @Test
    void a_choice_between_addresses_of_one_family_is_left_to_the_operator() throws UnknownHostException {
        InetAddress first = InetAddress.getByName("10.0.0.5");
        InetAddress second = InetAddress.getByName("172.17.0.1");

        InetAddress ipv6 = InetAddress.getByName("fd00::5");
        List<String> warnings = new ArrayList<>();

        assertThat(OwnAddress.chooseAmong(List.of(ipv6, first), warnings::add)).hasValue(first);
        assertThat(warnings).singleElement().asString().contains("10.0.0.5", "fd00:0:0:0:0:0:0:5");
        assertThatThrownBy(() -> OwnAddress.chooseAmong(List.of(first, second, ipv6), warnings::add))
                .hasMessageContaining(
                        "muster.host must be set to the one of [10.0.0.5, 172.17.0.1, fd00:0:0:0:0:0:0:5]");
    }

    @Test
    void a_node_behind_a_local_pooler_warns_that_it_stays_on_loopback() throws UnknownHostException {
        Config pooled =
                merge(ON_POSTGRESQL + "muster.persistence.postgresql.url = \"jdbc:postgresql://127.0.0.1/shop\"");
        List<InetAddress> own = List.of(InetAddress.getByAddress(new byte[] {10, 0, 0, 5}));
        List<String> warnings = new ArrayList<>();

        OwnAddress.detect(pooled, false, warnings::add, List::of);
        assertThat(warnings).isEmpty();
        OwnAddress.detect(pooled, false, warnings::add, () -> own);

        assertThat(warnings).singleElement().asString().contains("loopback only");
    }

    private static Config merge(String settings) {
        return SettingsReader.fromClassPath()
                .merge(ConfigFactory.empty(), ConfigFactory.parseString(settings), Map.of());
    }
}
