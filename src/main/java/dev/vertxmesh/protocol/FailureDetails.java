package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import java.util.Optional;

/**
 * The exception behind a failed call. It travels beside the code and the text, which are all that
 * JSON clients get.
 *
 * @param value the JSON text of its message and its fields, if the method declares its class
 */
public record FailureDetails(ExceptionInfo thrown, Optional<String> value) {}
