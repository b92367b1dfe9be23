package dev.muster.spring.api;

import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.spring.IdempotentCall;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.web.bind.support.WebDataBinderFactory;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.method.support.HandlerMethodArgumentResolver;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.servlet.AsyncHandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Supplies the {@link IdempotentCall} of a Spring MVC controller. */
final class ServletCallResolver implements HandlerMethodArgumentResolver, AsyncHandlerInterceptor, WebMvcConfigurer {
    @Override
    public void addArgumentResolvers(List<HandlerMethodArgumentResolver> resolvers) {
        resolvers.add(this);
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(this);
    }

    @Override
    public boolean supportsParameter(MethodParameter parameter) {
        return parameter.getParameterType() == IdempotentCall.class;
    }

    @Override
    public IdempotentCall resolveArgument(
            MethodParameter parameter,
            @Nullable ModelAndViewContainer container,
            NativeWebRequest request,
            @Nullable WebDataBinderFactory binders) {
        HttpServletResponse response = Objects.requireNonNull(request.getNativeResponse(HttpServletResponse.class));
        KeyUse use = new KeyUse();
        use.setDispatcher(Thread.currentThread());
        request.setAttribute(KeyUse.ATTRIBUTE, use, RequestAttributes.SCOPE_REQUEST);
        return CallArguments.read(request::getHeader, request.getUserPrincipal(), response::addHeader, () -> {
            use.record();
            if (use.isOnDispatcher()) {
                report(use, response);
            }
        });
    }

    /** Reports a use on another thread, when the controller's result is dispatched. */
    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        if (request.getAttribute(KeyUse.ATTRIBUTE) instanceof KeyUse use) {
            report(use, response);
        }
        return true;
    }

    @Override
    public void afterConcurrentHandlingStarted(
            HttpServletRequest request, HttpServletResponse response, Object handler) {
        endDispatch(request);
    }

    @Override
    public void afterCompletion(
            HttpServletRequest request, HttpServletResponse response, Object handler, @Nullable Exception failure) {
        endDispatch(request);
    }

    private static void report(KeyUse use, HttpServletResponse response) {
        if (!response.containsHeader(IdempotencyHeaders.KEY_USED)) {
            use.reportIfUsed(response::addHeader);
        }
    }

    private static void endDispatch(HttpServletRequest request) {
        if (request.getAttribute(KeyUse.ATTRIBUTE) instanceof KeyUse use) {
            use.setDispatcher(null);
        }
    }
}
