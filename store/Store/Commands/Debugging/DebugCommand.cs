using System.Net.Sockets;
using Store.Protocol;
using Store.Server;

namespace Store;

/// <summary>`store debug`: what a running member is doing, asked over the socket in its data directory.</summary>
static class DebugCommand
{
    const string Name = "store debug";

    const string Help = """
        Usage:
          store debug requests          Requests that are running now, and what each waits for.
          store debug threads           Threads, and what each waits for.
          store debug vars              Memory and consensus, as JSON.

        The member must run on this machine, and the user must be the member's.

        Flags:
          --data-dir DIR                The member's; ETCD_DATA_DIR, STORE_DATA_DIR or 'default.etcd' if not given.
        """;

    static readonly string[] Flags = ["data-dir"];

    /// <summary>A busy member has most to tell, and takes longest.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments)
    {
        try
        {
            var given = CommandArguments.Parse(Name, arguments, [.. Flags, "help"]);
            if (given.WantsHelp || !given.HasFile)
            {
                Console.WriteLine(Help);
                return given.WantsHelp ? 0 : 1;
            }
            await RunAsync(given, DataDirectories.Of(given));
            return 0;
        }
        catch (ConfigurationException exception)
        {
            await Console.Error.WriteLineAsync($"{Name}: {exception.Message}");
            return 1;
        }
    }

    static async Task RunAsync(CommandArguments given, string dataDirectory)
    {
        var path = given.File switch
        {
            "requests" => "/debug/requests",
            "threads" => "/debug/pprof/threads",
            "vars" => "/debug/vars",
            var other => throw new ConfigurationException($"there is no '{other}'; see {Name} --help"),
        };
        var answer = await AskAsync(dataDirectory, path, Patience);
        await using var output = Console.OpenStandardOutput();
        await output.WriteAsync(answer);
    }

    static async Task<byte[]> AskAsync(string dataDirectory, string path, TimeSpan patience)
    {
        using var late = new CancellationTokenSource(patience);
        try
        {
            if (DebugSocket.StoppedMember(dataDirectory) is { } process)
                throw new ConfigurationException(
                    $"the member does not answer: it is stopped (ps shows state T); kill -CONT {process} lets it go on"
                );
            return await DebugSocket.AskAsync(dataDirectory, path, late.Token);
        }
        catch (OperationCanceledException)
        {
            throw new ConfigurationException(
                $"the member has not answered for {GoDuration.Format(patience)}: it hangs, or has no processor time"
            );
        }
        catch (HttpRequestException exception)
            when (exception.InnerException is SocketException { SocketErrorCode: SocketError.AccessDenied })
        {
            throw new ConfigurationException(
                $"{dataDirectory} belongs to another user; run this as the member's user, or as root"
            );
        }
        catch (HttpRequestException exception) when (exception.InnerException is SocketException)
        {
            throw new ConfigurationException(
                $"no member runs on {dataDirectory} ({exception.InnerException.Message}); give the --data-dir of one"
                    + " that runs, or look with `store inspect` at one that does not start"
            );
        }
        catch (HttpRequestException exception)
        {
            throw new ConfigurationException(exception.Message);
        }
    }
}
