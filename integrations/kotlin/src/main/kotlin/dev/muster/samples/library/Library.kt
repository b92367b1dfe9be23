package dev.muster.samples.library

import dev.muster.runtime.Node
import java.nio.file.Path

/** Configures a library node that stores its data in the directory [folder]. */
fun library(folder: Path): Node.Builder =
    Node.named("library")
        .data(folder)
        .entity(Book::class.java, ::Book)
        .entity(Member::class.java, ::Member)
        .entity(Pickup::class.java, ::Pickup)
