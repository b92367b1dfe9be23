package dev.muster.persistence.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PasswordsTest {
    @Test
    void hides_a_password_in_each_place_where_users_put_one() {
        assertThat(Passwords.hide("cannot use '--db jdbc:postgresql://db/shop?password=a b&ssl=true'; usage"))
                .isEqualTo("cannot use '--db jdbc:postgresql://db/shop?password=***'; usage");
        assertThat(Passwords.hide("postgres://shop:s3@cret@db/shop")).isEqualTo("postgres://shop:***@db/shop");
        assertThat(Passwords.hide("--password s3cret")).isEqualTo("--password ***");
    }

    @Test
    void keeps_a_message_without_a_password() {
        String message = "Cannot use PostgreSQL at [db:5432/shop]: password authentication failed for user \"shop\"";

        assertThat(Passwords.hide(message)).isEqualTo(message);
    }
}
