package dev.muster.persistence;

import org.apache.pekko.actor.ActorRef;

/** A payload that holds an actor reference, so its serializer needs access to the actor system. */
public record ProbePayload(ActorRef probe) {}
