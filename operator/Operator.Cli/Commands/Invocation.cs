using System.Text.Json;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;

namespace Operator.Cli.Commands;

/// <summary>
/// Represents one invocation of a command, with its arguments and a kubectl client that uses the user's connection
/// flags.
/// </summary>
sealed class Invocation(ParseResult parsed, CancellationToken cancellation)
{
    const int InterruptedExitCode = 130;

    public static readonly Argument<string> Name = new("NAME") { Description = "Name of the StoreCluster" };

    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not prompt for confirmation" };

    public static readonly Option<string> Member = new("--member")
    {
        Description = "Member to connect to, even if it is not ready. Defaults to the leader or another ready member",
    };

    public static readonly Option<string> Output = new Option<string>("--output", "-o")
    {
        Description = "Output format. The only value is json",
        HelpName = "FORMAT",
    }.AcceptOnlyFromAmong("json");

    public ParseResult Parsed => parsed;

    public bool PrintsJson => parsed.GetValue(Output) is not null;

    public CancellationToken Cancellation => cancellation;

    public Kubectl Kubectl { get; } = new(ConnectionOptions.ToArguments(parsed), cancellation);

    public int ExitCode { get; set; }

    /// <summary>
    /// Runs the command and returns its exit code. An expected failure prints one line and returns 1.
    /// </summary>
    public async Task<int> RunAsync(Func<Invocation, Task> command)
    {
        try
        {
            await command(this);
            return ExitCode;
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            return InterruptedExitCode;
        }
        catch (Exception error)
            when (error is PluginException or IOException or UnauthorizedAccessException or JsonException)
        {
            if (error.Message.Length > 0)
                Terminal.Note($"error: {error.Message}");
            return 1;
        }
    }

    public Task<StoreCluster> GetClusterAsync() => Kubectl.GetAsync<StoreCluster>(parsed.GetRequiredValue(Name));

    /// <summary>
    /// Returns the cluster. Throws if the cluster is paused or suspended, because the operator would ignore the
    /// command's request.
    /// </summary>
    public async Task<StoreCluster> GetActiveClusterAsync(bool allowSuspended = false) =>
        await GetClusterAsync() switch
        {
            { Spec.Paused: true } paused => throw new PluginException(
                $"StoreCluster {paused.Name()} is paused; set spec.paused to false"
            ),
            { Spec.Suspend: true } suspended when !allowSuspended => throw new PluginException(
                $"StoreCluster {suspended.Name()} is suspended; run: {Kubectl.Suggest("resume", suspended.Name())}"
            ),
            var cluster => cluster,
        };

    public Task<MemberTunnel> OpenTunnelAsync(StoreCluster cluster) =>
        MemberTunnel.OpenAsync(Kubectl, cluster, parsed.GetValue(Member));

    /// <summary>Prints the consequences of an operation and throws unless the user confirms it.</summary>
    public async Task ConfirmAsync(params string[] consequences)
    {
        Array.ForEach(consequences, Terminal.Note);
        if (parsed.GetValue(Yes))
            return;
        if (Console.IsInputRedirected)
            throw new PluginException("standard input is not a terminal; use --yes to confirm. Nothing was changed");
        await Console.Error.WriteAsync("Continue? [y/N] ");
        var reply = await Task.Run(Console.ReadLine, cancellation).WaitAsync(cancellation);
        if (reply?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            throw new PluginException("not confirmed. Nothing was changed");
    }
}
