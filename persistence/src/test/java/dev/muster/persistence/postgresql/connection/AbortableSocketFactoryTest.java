package dev.muster.persistence.postgresql.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.postgresql.Driver;

@Tag("real-time")
class AbortableSocketFactoryTest {
    @Test
    @Tag("slow")
    @EnabledOnOs(value = OS.LINUX, disabledReason = "relies on Linux ignoring connections to a full backlog")
    void each_host_of_a_url_gets_the_whole_connect_timeout() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket first = new Socket();
                Socket second = new Socket()) {
            first.connect(silent.getLocalSocketAddress());
            second.connect(silent.getLocalSocketAddress());
            int port = silent.getLocalPort();
            String url = "jdbc:postgresql://127.0.0.1:" + port + ",localhost:" + port + "/test?connectTimeout=1";
            Properties properties = new Properties();
            properties.setProperty("socketFactory", AbortableSocketFactory.class.getName());
            Driver driver = new Driver();

            long beginNanos = System.nanoTime();
            assertThatThrownBy(() -> driver.connect(url, properties))
                    .isInstanceOf(SQLException.class)
                    .hasRootCauseInstanceOf(SocketTimeoutException.class);

            assertThat(Duration.ofNanos(System.nanoTime() - beginNanos)).isGreaterThan(Duration.ofMillis(1900));
        }
    }
}
