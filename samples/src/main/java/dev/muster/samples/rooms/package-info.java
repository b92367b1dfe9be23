/** A real-time game: rooms with a chat, timed questions and presence, and a ranking that is reset every night. */
@NullMarked
package dev.muster.samples.rooms;

import org.jspecify.annotations.NullMarked;
