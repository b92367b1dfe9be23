package dev.muster.spring.problem;

import java.security.Principal;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.method.HandlerMethod;

/**
 * Keeps a page from repeating a call to a controller that ignores its idempotency key, and so would take effect twice.
 * Spring does not record which headers are read, so the controller's parameters decide.
 */
final class IgnoredKeys {
    private static final String MARK = "Muster-Key-Ignored";

    private IgnoredKeys() {}

    /** Marks the response if the request has a key that none of the handler's parameters can contain. */
    static void mark(
            @Nullable Object handler,
            Function<String, @Nullable String> requestHeader,
            BiConsumer<String, String> addHeader) {
        if (requestHeader.apply("Idempotency-Key") != null
                && handler instanceof HandlerMethod method
                && Arrays.stream(method.getMethodParameters()).allMatch(IgnoredKeys::cannotContainKey)) {
            addHeader.accept(MARK, "1");
            addHeader.accept("Access-Control-Expose-Headers", MARK);
        }
    }

    private static boolean cannotContainKey(MethodParameter parameter) {
        return Principal.class.isAssignableFrom(parameter.getParameterType())
                || Stream.of(PathVariable.class, RequestParam.class, RequestBody.class, CookieValue.class)
                        .anyMatch(parameter::hasParameterAnnotation);
    }
}
