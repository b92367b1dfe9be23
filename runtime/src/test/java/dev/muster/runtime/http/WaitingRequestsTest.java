package dev.muster.runtime.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;

class WaitingRequestsTest {
    private final WaitingRequests waiting = new WaitingRequests(3000);

    @Test
    void the_oldest_requests_make_room() {
        List.of("a", "b", "c").forEach(key -> waiting.put(key, new byte[1000], 0));

        assertThat(waiting.take("a", 0)).isNull();
        assertThat(waiting.take("b", 0)).hasSize(1000);
        waiting.put("d", new byte[1000], 0);
        assertThat(waiting.take("c", 0)).hasSize(1000);
    }

    @Test
    void a_request_expires() {
        waiting.put("a", new byte[1], 0);
        waiting.put("b", new byte[1], 1);

        assertThat(waiting.take("a", WaitingRequests.LIFETIME_NANOS)).isNull();
        assertThat(waiting.take("b", WaitingRequests.LIFETIME_NANOS)).hasSize(1);
    }

    @Test
    void a_request_keeps_its_headers_address_and_certificates() throws Exception {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init((KeyStore) null);
        X509Certificate certificate = ((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers()[0];
        RequestHead request = new RequestHead(
                "GET",
                "/a%20b",
                "c=d",
                Map.of("X-User", List.of("é", "")),
                InetAddress.getByAddress(new byte[16]),
                List.of(certificate));

        RequestHead decoded = RequestHeadCodec.decode(RequestHeadCodec.encode(request));

        assertThat(decoded).isEqualTo(request);
        assertThat(decoded.header("x-user")).contains("é");
    }
}
