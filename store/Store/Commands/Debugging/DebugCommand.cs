using System.CommandLine;
using System.Net.Sockets;
using Store.Net.Listeners;
using Store.Protocol;
using Store.Repair;

namespace Store.Commands.Debugging;

/// <summary>
/// Implements <c>store debug</c>, which queries a running member over the Unix socket in its data directory.
/// </summary>
static class DebugCommand
{
    const string Description = """
        Show diagnostics for a running member.
        Run this command on the member's host, as the member's user or as root.
        """;

    /// <summary>
    /// The request timeout. It is long because this command is most useful on an overloaded member, which responds
    /// slowly.
    /// </summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static Command Create() =>
        new("debug", Description)
        {
            DataDirectoryOptions.DataDir,
            Page("requests", "List in-flight requests and what each is waiting for.", "/debug/requests"),
            Page("threads", "List threads and what each is waiting for.", "/debug/pprof/threads"),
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
            if (DebugSocket.FindSuspendedProcess(dataDirectory) is { } process)
                throw new ConfigurationException(
                    $"the member is not responding because its process is suspended (ps shows state T); run kill -CONT"
                        + $" {process} to resume it"
                );
            return await DebugSocket.GetAsync(dataDirectory, path, deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw new ConfigurationException(
                $"the member did not respond within {GoDuration.Format(Timeout)}; it may be hung or starved of CPU"
            );
        }
        catch (HttpRequestException exception)
        {
            throw new ConfigurationException(
                exception.InnerException switch
                {
                    SocketException { SocketErrorCode: SocketError.AccessDenied } =>
                        $"{dataDirectory} belongs to another user; run this command as the member's user or as root",
                    SocketException cause =>
                        $"no member is running on {dataDirectory} ({cause.Message}); set --data-dir to the data"
                            + $" directory of a running member, or use `store inspect` if the member does not start",
                    _ => exception.Message,
                }
            );
        }
    }
}
