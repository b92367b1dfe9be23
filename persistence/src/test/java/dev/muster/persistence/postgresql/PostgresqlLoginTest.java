package dev.muster.persistence.postgresql;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes common mistakes with the URL and the credentials. */
@Tag("slow")
@Tag("real-time")
class PostgresqlLoginTest {
    @ParameterizedTest
    @ValueSource(strings = {"postgres", "postgresql"})
    void a_libpq_url_is_refused_with_its_jdbc_form(String scheme) {
        assertThatThrownBy(() -> settings(scheme + "://shop:s3cret@127.0.0.1/shop", "", ""))
                .hasMessageContaining("as jdbc:postgresql://HOST/DATABASE")
                .hasMessageNotContaining("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3cret ", " s3cret", "\"s3cret\"", "'s3cret'"})
    void a_rejected_login_points_to_spaces_or_quotes_around_the_password(String password) {
        assertThatThrownBy(() -> logIn("", "muster", password))
                .hasMessageEndingWith("password count as part of it")
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void a_rejected_login_points_to_a_password_in_the_url() {
        assertThatThrownBy(() -> logIn("?user=muster&password=s3cret+1", "", "other"))
                .hasMessageEndingWith("must be percent-encoded")
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void a_rejected_login_points_to_a_missing_user() {
        assertThatThrownBy(() -> logIn("", "", "s3cret")).hasMessageEndingWith("postgresql.user is not set");
    }

    @Test
    void any_other_wrong_password_gets_only_the_message_of_the_server() {
        assertThatThrownBy(() -> logIn("", "muster", "s3 cret"))
                .hasMessageEndingWith("password authentication failed for user \"muster\"");
    }

    private static void logIn(String parameters, String user, String password) {
        String url = TestPostgresql.sharedUrl().replaceFirst("\\?.*", "") + parameters;
        StartupCheck.run(settings(url, user, password));
    }

    private static PostgresqlSettings settings(String url, String user, String password) {
        return new PostgresqlSettings(url, user, password, null, "muster", true, true, Duration.ofSeconds(30), 7);
    }
}
