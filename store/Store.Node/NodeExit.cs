using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Storage;

namespace Store.Node;

/// <summary>Describes why a member stopped without a shutdown request.</summary>
/// <param name="Message">One line that describes what happened and what to do.</param>
public sealed record NodeExit(ExitCode ExitCode, string Message)
{
    public static ExitCode CodeOf(Exception exception) =>
        exception switch
        {
            ConfigurationException => ExitCode.InvalidConfiguration,
            BootException boot => boot.ExitCode,
            _ => StorageFaults.Classify(exception),
        };
}
