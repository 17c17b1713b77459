using Store.Protocol;

namespace Store.State.Engine;

/// <summary>
/// The exception that is thrown when the state or the log has a format that this version does not support. The message
/// is a single line intended for the administrator.
/// </summary>
public sealed class StateFormatException(string message) : Exception(message)
{
    public StateFormatException(byte found, byte known)
        : this(
            $"the database has a row of format {found}, but this version supports formats up to {known}; run the"
                + " version that wrote the data, or a newer one"
        ) { }

    internal static void ThrowIfUnsupported(uint featureLevel)
    {
        if (FeatureLevels.CheckCluster(featureLevel) is { } problem)
            throw new StateFormatException(problem);
    }
}
