package dev.muster.membership.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ContextualFutureTest {
    private final List<String> seen = new ArrayList<>();

    @AfterEach
    void clearContext() {
        CurrentContext.replace(null);
    }

    @Test
    void every_kind_of_callback_has_the_context_in_which_it_was_attached() throws Exception {
        for (Method method : CompletionStage.class.getMethods()) {
            if (method.getParameterCount() > 0) {
                for (String user : Arrays.asList("ann", null)) {
                    seen.clear();
                    CompletableFuture<String> source = new CompletableFuture<>();
                    CompletionStage<String> derived = ContextualFuture.following(source)
                            .toCompletableFuture()
                            .minimalCompletionStage();
                    CurrentContext.replace(user);
                    Object result = method.invoke(
                            derived,
                            Arrays.stream(method.getParameterTypes())
                                    .map(type -> argumentOf(type, source))
                                    .toArray());

                    CurrentContext.replace("bob");
                    if (method.getName().startsWith("exceptionally")) {
                        source.completeExceptionally(new IllegalStateException());
                    } else {
                        source.complete("done");
                    }
                    ((CompletableFuture<?>) result).join();

                    assertThat(seen).as("%s", method).containsExactly(String.valueOf(user));
                    assertThat(CurrentContext.get()).isEqualTo("bob");
                }
            }
        }
    }

    @Test
    void a_plain_dependent_does_not_get_the_context_of_the_completing_thread() {
        CompletableFuture<String> source = new ContextualFuture<>();
        CompletableFuture<String> user =
                CompletableFuture.allOf(source).thenApply(done -> String.valueOf(CurrentContext.get()));

        CurrentContext.replace("bob");
        source.complete("done");

        assertThat(user).isCompletedWithValue("null");
    }

    private Object argumentOf(Class<?> type, CompletionStage<String> other) {
        if (type == CompletionStage.class) {
            return other;
        } else if (type == Executor.class) {
            return (Executor) Runnable::run;
        }
        return Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    seen.add(String.valueOf(CurrentContext.get()));
                    return CompletableFuture.completedFuture("result");
                });
    }
}
