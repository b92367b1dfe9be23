package dev.muster.sharding.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.RequestContext;
import dev.muster.sharding.foundation.request.RequestFingerprint.Hash;
import org.junit.jupiter.api.Test;

class RequestFingerprintTest {
    private static final Hash BODY = new Hash(1, 10);
    private static final Hash VALUE = new Hash(1, 20);

    private static RequestFingerprint inAnnsContext(Hash body) {
        return new RequestFingerprint(body, VALUE)
                .withSeparateContext(RequestFingerprint.hashContext(RequestContext.of("user", "ann")));
    }

    @Test
    void a_principal_can_retry_a_start_from_java_but_not_an_anonymous_call() {
        RequestFingerprint retry = inAnnsContext(BODY).withPrincipal(RequestFingerprint.hashPrincipal("ann"));

        assertThat(retry.hasOtherCallerThan(inAnnsContext(VALUE))).isFalse();
        assertThat(retry.hasOtherCallerThan(inAnnsContext(BODY))).isTrue();
    }
}
