package dev.muster.persistence.postgresql.connection;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.Properties;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.Driver;

class SslModeTest {
    @ParameterizedTest
    @ValueSource(strings = {"//db/shop", "//192.0.2.1:5432/shop?user=a", "//localhost,db/shop", "//db/shop?ssl=false"})
    void a_host_beyond_loopback_needs_an_sslmode(String url) {
        assertThatThrownBy(() -> check(url)).hasMessageContaining("add sslmode=verify-full");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "shop",
                "//localhost/shop",
                "//127.0.0.1:1,[::1]:2/shop",
                "//db/shop?sslmode=disable",
                "//db1,db2/shop?user=a&sslmode=verify-full",
                "//db/shop?ssl=true"
            })
    void loopback_and_any_explicit_mode_are_allowed(String url) {
        assertThatCode(() -> check(url)).doesNotThrowAnyException();
    }

    private static void check(String url) throws SQLException {
        Connector.requireChosenSslMode(Driver.parseURL("jdbc:postgresql:" + url, new Properties()));
    }
}
