using System.CommandLine;
using System.Net.Sockets;
using Store.Net.Listeners;
using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Commands.Debugging;

/// <summary>`store debug`: queries a running member over the Unix socket in its data directory.</summary>
static class DebugCommand
{
    const string Description = """
        Show what a running member is doing.

        Run it on the member's machine, as the member's user or as root.
        """;

    /// <summary>Generous, because an overloaded member is both the slowest and the most interesting.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static Command Create() =>
        new("debug", Description)
        {
            DataDirectoryOptions.DataDir,
            Page("requests", "List the requests in flight, and what each waits for.", "/debug/requests"),
            Page("threads", "List the threads, and what each waits for.", "/debug/pprof/threads"),
            Page("vars", "Print memory and Raft statistics as JSON.", "/debug/vars"),
        };

    static Command Page(string name, string description, string path)
    {
        var command = new Command(name, description);
        command.SetAction(async parsed =>
        {
            var page = await GetAsync(DataDirectoryOptions.DataDirectory(parsed), path);
            await using var output = Console.OpenStandardOutput();
            await output.WriteAsync(page);
        });
        return command;
    }

    static async Task<byte[]> GetAsync(string dataDirectory, string path)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        try
        {
            if (DebugSocket.StoppedMember(dataDirectory) is { } process)
                throw new ConfigurationException(
                    $"the member does not answer: it is stopped (ps shows state T); kill -CONT {process} lets it go on"
                );
            return await DebugSocket.AskAsync(dataDirectory, path, deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw new ConfigurationException(
                $"the member has not answered for {GoDuration.Format(Timeout)}: it hangs, or has no processor time"
            );
        }
        catch (HttpRequestException exception)
        {
            throw new ConfigurationException(
                exception.InnerException switch
                {
                    SocketException { SocketErrorCode: SocketError.AccessDenied } =>
                        $"{dataDirectory} belongs to another user; run this as the member's user, or as root",
                    SocketException cause =>
                        $"no member runs on {dataDirectory} ({cause.Message}); give the --data-dir of one"
                            + " that runs, or look with `store inspect` at one that does not start",
                    _ => exception.Message,
                }
            );
        }
    }
}
