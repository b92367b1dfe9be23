package dev.muster.spring.sse;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.spring.EntityComponent;
import dev.muster.spring.NodeCustomizer;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.security.crypto.password.PasswordEncoder;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Mono;

/** An application that runs unchanged on both web stacks. */
@EnableAutoConfiguration
@Import({Scoreboard.Match.class, Scoreboard.Endpoints.class, Scoreboard.Sessions.class})
class Scoreboard {
    /** The default strength would cost a tenth of a second for each request. */
    static final PasswordEncoder PASSWORDS = new BCryptPasswordEncoder(4);

    @Bean
    PasswordEncoder passwords() {
        return PASSWORDS;
    }

    @Bean
    NodeCustomizer patience() {
        return NodeCustomizer.entitySettings(Match.class, settings -> settings.withAskTimeout(Duration.ofMinutes(2)));
    }

    @EntityComponent
    public static final class Match extends EventSourcedEntity<Match, Long, Match.Scored> {
        public sealed interface Command<R> extends Request<Match, R> permits Score, GetGoals {}

        public record Score(String player) implements Command<Long> {}

        public record GetGoals() implements Command<Long> {}

        public record Scored(String player) {}

        Match() {
            super(0L);
            on(Score.class, score -> persist(new Scored(score.player())).thenReply(goals -> goals));
            on(GetGoals.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long goals, Scored event) {
            return goals + 1;
        }
    }

    @RestController
    static class Endpoints {
        final Set<String> canceled = ConcurrentHashMap.newKeySet();
        final Set<String> tokens = ConcurrentHashMap.newKeySet();
        final List<Exception> failures = new CopyOnWriteArrayList<>();
        private final Node node;

        Endpoints(Node node) {
            this.node = node;
        }

        @GetMapping("/goals/{id}")
        ServerSentEvents goals(@PathVariable String id) {
            return ServerSentEvents.of(node.entity(Match.class, id).watch(new Match.GetGoals()))
                    .withPublicAccess();
        }

        @GetMapping("/events/{id}")
        ServerSentEvents events(@PathVariable String id) {
            return ServerSentEvents.of(node.eventsOf(Match.class, id)).withPublicAccess();
        }

        @GetMapping("/checked/{id}")
        ServerSentEvents checked(@PathVariable String id) {
            return ServerSentEvents.of(node.entity(Match.class, id).watch(new Match.GetGoals()))
                    .withAccessCheckEvery(Duration.ofMillis(100));
        }

        @GetMapping("/guarded/{token}")
        ServerSentEvents guarded(@PathVariable String token) {
            return checked(token).withAccessCheck(() -> tokens.contains(token));
        }

        @GetMapping("/topics/{name}")
        ServerSentEvents topic(@PathVariable String name) {
            return ServerSentEvents.of(node.topic(name, String.class)).withPublicAccess();
        }

        @GetMapping("/writes/{id}")
        ServerSentEvents writes(@PathVariable String id) {
            return ServerSentEvents.of(node.entity(Match.class, id).watch(new Match.Score("nobody")))
                    .withPublicAccess();
        }

        @GetMapping("/started/{id}")
        CompletionStage<ResponseEntity<ServerSentEvents>> ifStarted(@PathVariable String id) {
            return node.entity(Match.class, id)
                    .ask(new Match.GetGoals())
                    .thenApply(goals -> goals == 0
                            ? ResponseEntity.notFound().build()
                            : ResponseEntity.ok().header("X-Match", id).body(goals(id)));
        }

        /** Like {@link #events}, but records when the subscription is canceled. */
        @GetMapping("/tracked/{id}")
        ServerSentEvents tracked(@PathVariable String id) {
            Flow.Publisher<Object> tracked = subscriber ->
                    node.eventsOf(Match.class, id).subscribe(new CancelTracker(subscriber, () -> canceled.add(id)));
            return ServerSentEvents.of(tracked).withPublicAccess();
        }

        @ExceptionHandler
        void record(Exception failure) throws Exception {
            failures.add(failure);
            throw failure;
        }
    }

    @RestController
    static class Sessions {
        @GetMapping("/SERVLET/{change}")
        void change(@PathVariable String change, HttpServletRequest request) {
            switch (change) {
                case "invalidate" -> request.getSession().invalidate();
                case "rotate" -> request.changeSessionId();
                case "expire" -> request.getSession().setMaxInactiveInterval(1);
                default -> request.getSession().setAttribute("SPRING_SECURITY_CONTEXT", signIn(change));
            }
        }

        @GetMapping("/REACTIVE/{change}")
        Mono<Void> change(@PathVariable String change, WebSession session) {
            return switch (change) {
                case "invalidate" -> session.invalidate();
                case "rotate" -> session.changeSessionId();
                case "expire" -> Mono.fromRunnable(() -> session.setMaxIdleTime(Duration.ofSeconds(1)));
                default ->
                    Mono.fromRunnable(() -> session.getAttributes().put("SPRING_SECURITY_CONTEXT", signIn(change)));
            };
        }

        private static SecurityContextImpl signIn(String user) {
            return new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(user, "", List.of()));
        }
    }

    private record CancelTracker(Flow.Subscriber<Object> delegate, Runnable onCancel)
            implements Flow.Subscriber<Object> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            delegate.onSubscribe(new Flow.Subscription() {
                @Override
                public void request(long count) {
                    subscription.request(count);
                }

                @Override
                public void cancel() {
                    subscription.cancel();
                    onCancel.run();
                }
            });
        }

        @Override
        public void onNext(Object item) {
            delegate.onNext(item);
        }

        @Override
        public void onError(Throwable failure) {
            delegate.onError(failure);
        }

        @Override
        public void onComplete() {
            delegate.onComplete();
        }
    }
}
