package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.foundation.subscription.NamedPublisher;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StreamClientTest {
    @ParameterizedTest
    @CsvSource({
        "Mozilla/5.0,true,true,true",
        "Mozilla/5.0,false,true,false",
        "Mozilla/5.0,true,false,false",
        "curl/8,true,true,false"
    })
    void only_a_signed_in_browser_renews_and_only_if_its_source_can_resume(
            String agent, boolean hasPrincipal, boolean canResume, boolean renews) {
        StreamClient client = new StreamClient(Map.of("User-Agent", agent, "Cookie", "AWSALB=1")::get, name -> null);
        ServerSentEvents events = ServerSentEvents.of(canResume ? namedPublisher() : new SubmissionPublisher<>());

        assertThat(client.mustRenew(events, hasPrincipal)).isEqualTo(renews);
    }

    private static Flow.Publisher<?> namedPublisher() {
        return (Flow.Publisher<?>) Proxy.newProxyInstance(
                NamedPublisher.class.getClassLoader(),
                new Class<?>[] {Flow.Publisher.class, NamedPublisher.class},
                (proxy, method, arguments) -> null);
    }
}
