package dev.muster.spring.api;

import dev.muster.sharding.RequestContext;
import dev.muster.spring.RequestContextResolver;
import dev.muster.spring.sse.SignedInUsers;
import java.security.Principal;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.util.function.SingletonSupplier;

/** Applies the application's {@link RequestContextResolver}, if it has one. Thread safe. */
final class PrincipalContexts implements SmartInitializingSingleton {
    /** Resolved late, because servlet filters are created before the beans on which the resolver may depend. */
    private final Supplier<Optional<RequestContextResolver>> resolver;

    PrincipalContexts(ObjectProvider<RequestContextResolver> provider) {
        this.resolver = SingletonSupplier.of(() -> Optional.ofNullable(provider.getIfAvailable()));
    }

    /** Fails the start if there are several resolvers. */
    @Override
    public void afterSingletonsInstantiated() {
        Object unused = resolver.get();
    }

    /** Throws whatever the resolver throws. */
    RequestContext contextOf(@Nullable Principal principal) {
        RequestContextResolver present = resolver.get().orElse(null);
        return present == null || principal == null || SignedInUsers.isAnonymous(principal)
                ? RequestContext.empty()
                : Objects.requireNonNull(present.contextOf(principal), "the RequestContextResolver returned null");
    }
}
