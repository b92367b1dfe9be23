package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.UpcastRegistry.Downcast;
import dev.muster.sharding.codec.UpcastRegistry.RequestUpcast;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The requests of one entity type and their replies, as its class declares them. Immutable once its {@link TypeProtocol} is made. */
final class RequestTypes {
    private final Class<?> entityClass;
    private final String entityName;
    private final Map<String, RequestType> byName = new HashMap<>();
    private final Map<Class<?>, RequestType> byClass = new HashMap<>();
    private final Map<Class<?>, Downcast> downcasts = new HashMap<>();

    /**
     * One form of a request.
     *
     * @param name its wire name; from the second version on it includes the version, as in {@code Add@2}
     * @param type the class whose handler gets it, which for an earlier form is the result of the upcast
     * @param upcast null for a form that has its own handler
     */
    record RequestType(
            String name,
            Class<?> type,
            TypeCodec request,
            TypeCodec reply,
            @Nullable Function<Object, Object> upcast) {}

    /** Fails unless each request that the class declares is handled or upcast. */
    RequestTypes(Class<?> entityClass, Set<Class<?>> handled, Set<Class<?>> upcast) {
        this.entityClass = entityClass;
        this.entityName = WireNames.nameOf(entityClass);
        requireAllHandled(entityClass, handled, upcast);
    }

    /** The name under which a request is sent and stored. */
    static String wireName(Class<?> request) {
        return VersionedCodec.versionedName(WireNames.nameOf(request), WireNames.versionOf(request));
    }

    /** Checks a request, and returns its line of the protocol. */
    String add(Class<?> request, SchemaDescriber describer) {
        JavaType type = resolveRequestType(request, entityClass);
        if (!Component.isRecordLike(request)
                || request.getTypeParameters().length != type.getBindings().size()) {
            throw new IllegalArgumentException(WireNames.displayName(request) + " has a handler in " + entityName
                    + " but is not a record without type parameters; every request must be such a record"
                    + SchemaDescriber.kotlinHint(request));
        }
        JavaType reply = resolveReplyType(type);
        String location = WireNames.displayName(request);
        RequestType requestType = new RequestType(
                wireName(request),
                request,
                new TypeCodec(type, location),
                new TypeCodec(reply, "the reply to " + location),
                null);
        register(requestType);
        byClass.put(request, requestType);
        describer.recordExplicitRequestName(request);
        return entityName + " request " + describe(requestType, location, describer);
    }

    /** Checks an earlier form of a request that was {@linkplain #add added}, and returns its line of the protocol. */
    String addLegacy(Class<?> legacy, RequestUpcast upcast, SchemaDescriber describer) {
        String location = WireNames.displayName(legacy);
        if (!Component.isRecordLike(legacy) || legacy.getTypeParameters().length > 0) {
            throw new IllegalArgumentException(location + ", which " + entityName
                    + " upcasts, must be a record without type parameters" + SchemaDescriber.kotlinHint(legacy));
        }
        RequestType current = byClass.get(upcast.current());
        if (current == null) {
            throw new IllegalArgumentException(entityName + " upcasts " + location + " to "
                    + WireNames.displayName(upcast.current()) + ", which has no handler; add on("
                    + upcast.current().getSimpleName() + ".class, ...)");
        }
        TypeCodec codec = new TypeCodec(WireCodec.typeFactory().constructType(legacy), location);
        RequestType requestType =
                new RequestType(wireName(legacy), current.type(), codec, current.reply(), upcast.function());
        register(requestType);
        return entityName + " earlier request " + describe(requestType, location, describer);
    }

    /** Checks and adds a downcast to a form that was {@linkplain #addLegacy added}. */
    void addDowncast(Class<?> current, Downcast downcast) {
        RequestType legacy = byName.get(wireName(downcast.legacy()));
        if (legacy == null
                || legacy.type() != current
                || legacy.request().type().getRawClass() != downcast.legacy()) {
            throw new IllegalArgumentException(entityName + " downcasts " + WireNames.displayName(current) + " to "
                    + WireNames.displayName(downcast.legacy())
                    + "; declare upcastRequest(...) for the reverse conversion, too");
        }
        downcasts.put(current, downcast);
    }

    /** Encodes a request in its earlier form; null if it has no downcast. */
    @Nullable
    EncodedValue encodeDowncast(Object request) {
        Downcast downcast = downcasts.get(request.getClass());
        if (downcast == null) {
            return null;
        }
        RequestType legacy = Objects.requireNonNull(byName.get(wireName(downcast.legacy())));
        Object value = downcast.function().apply(request);
        if (value == null) {
            throw new UnserializableMessage(
                    "the downcastRequest(...) of " + WireNames.displayName(request.getClass()) + " returned null");
        }
        return new EncodedValue(legacy.name(), legacy.request().encode(value));
    }

    /** The wire names of all forms that reach the handler of a class. */
    List<String> wireNamesOf(Class<?> request) {
        return byName.values().stream()
                .filter(requestType -> requestType.type() == request)
                .map(RequestType::name)
                .sorted()
                .toList();
    }

    private static String describe(RequestType requestType, String location, SchemaDescriber describer) {
        return requestType.name()
                + describer.describeComponents(requestType.request().type(), location) + " -> "
                + describer.describe(requestType.reply().type(), "the reply to " + location);
    }

    /** The request of that class. */
    RequestType getByClass(Class<?> request) {
        RequestType requestType = byClass.get(request);
        if (requestType == null) {
            throw new UnserializableMessage(entityName + " has no request " + request.getName());
        }
        return requestType;
    }

    /** The request that has come; fails with {@link ReleaseMismatchException} when this release does not know it. */
    RequestType getByWireName(EncodedValue encoded) {
        RequestType requestType = byName.get(encoded.name());
        if (requestType == null) {
            throw new ReleaseMismatchException(entityName + " has no request [" + encoded.name() + "]");
        }
        return requestType;
    }

    /** The reply type that a request declares. */
    static JavaType resolveReplyType(JavaType request) {
        JavaType[] arguments = request.findTypeParameters(Request.class);
        if (arguments.length < 2) {
            throw new IllegalArgumentException(WireNames.displayName(request.getRawClass())
                    + " declares no reply type; use Void, or in Kotlin Unit instead of Nothing");
        }
        return arguments[1];
    }

    /** The type of a request to an entity. One that a generic class of entities declares may have the type parameters of that class. */
    static JavaType resolveRequestType(Class<?> request, Class<?> entityClass) {
        int parameters = request.getTypeParameters().length;
        Class<?> outer = request.getEnclosingClass();
        if (parameters == 0 || outer == null || !outer.isAssignableFrom(entityClass)) {
            return WireCodec.typeFactory().constructType(request);
        }
        JavaType[] typeArguments =
                WireCodec.typeFactory().constructType(entityClass).findTypeParameters(outer);
        return typeArguments.length == parameters
                ? WireCodec.typeFactory().constructParametricType(request, typeArguments)
                : WireCodec.typeFactory().constructType(request);
    }

    private void register(RequestType requestType) {
        RequestType other = byName.putIfAbsent(requestType.name(), requestType);
        if (other != null) {
            throw new IllegalArgumentException(entityName + " has two requests with the wire name " + requestType.name()
                    + ": " + other.request().type().getRawClass().getName() + " and "
                    + requestType.request().type().getRawClass().getName()
                    + "; give one of them a different name with @Wire");
        }
    }

    private static void requireAllHandled(Class<?> entityClass, Set<Class<?>> handled, Set<Class<?>> upcast) {
        for (Class<?> protocol : findDeclaredRequestTypes(entityClass, handled)) {
            for (Class<?> request : WireNames.leafSubtypes(protocol)) {
                if (!handled.contains(request) && !upcast.contains(request)) {
                    throw new IllegalArgumentException(entityClass.getSimpleName() + " has no handler for "
                            + request.getSimpleName() + "; add on(" + request.getSimpleName()
                            + ".class, ...) to its constructor");
                }
            }
        }
    }

    /** The sealed interfaces of the handled requests, and the requests declared inside the entity's class. */
    private static Set<Class<?>> findDeclaredRequestTypes(Class<?> entityClass, Set<Class<?>> handled) {
        Set<Class<?>> found = new LinkedHashSet<>();
        for (Class<?> type = entityClass; type != Entity.class && type != null; type = type.getSuperclass()) {
            Arrays.stream(type.getDeclaredClasses())
                    .filter(nested -> Request.class.isAssignableFrom(nested))
                    .filter(nested -> WireNames.isSealedHierarchy(nested) || Component.isRecordLike(nested))
                    .forEach(found::add);
        }
        List<Class<?>> pending = new ArrayList<>(handled);
        while (!pending.isEmpty()) {
            Class<?> member = pending.remove(pending.size() - 1);
            List<Class<?>> parents = new ArrayList<>(List.of(member.getInterfaces()));
            if (member.getSuperclass() != null) {
                parents.add(member.getSuperclass());
            }
            for (Class<?> parent : parents) {
                if (WireNames.isSealedHierarchy(parent)
                        && Request.class.isAssignableFrom(parent)
                        && found.add(parent)) {
                    pending.add(parent);
                }
            }
        }
        return found;
    }
}
