namespace Store.State.Engine;

/// <summary>
/// The exception that is thrown when the engine contains state in an unsupported format. The message is a single line
/// intended for the administrator.
/// </summary>
public sealed class StateFormatException(byte found, byte known)
    : Exception(
        $"the database has format {found}, but this version supports formats up to {known}; run the version that wrote"
            + $" the data, or a newer one"
    );
