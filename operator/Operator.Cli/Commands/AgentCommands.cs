using System.Net.Security;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;
using Operator.Core.Backup;
using Store.Client;
using Store.Protocol.Backup;

namespace Operator.Cli.Commands;

/// <summary>Manages backups through a member and its agent, which has the credentials of the backup target.</summary>
static class AgentCommands
{
    public static readonly Argument<string> Backup = new("BACKUP") { Description = "ID of a full backup" },
        Hold = new("HOLD") { Description = "Name of the hold: lowercase letters, digits, dots and hyphens" };

    public static readonly Option<string> Set =
            new("--backup-set") { Description = "Select only this backup set", HelpName = "ID" },
        RemovedSet =
            new("--backup-set")
            {
                Description = "Remove this whole backup set instead of applying the policy",
                HelpName = "ID",
            };

    public static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "List what would be removed, and change nothing",
    };

    static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    public static async Task ListAsync(Invocation run) =>
        Print(run, await SendAsync(run, Select(BackupAdministration.List, run)));

    public static async Task KeepAsync(Invocation run)
    {
        var request = new AdministerRequest
        {
            Operation = BackupAdministration.Keep,
            Backup = run.Parsed.GetRequiredValue(Backup),
            Hold = run.Parsed.GetRequiredValue(Hold),
        };
        Print(run, await SendAsync(run, request));
    }

    /// <summary>An object that has a hold must release it itself, or its status would be wrong.</summary>
    public static async Task ReleaseAsync(Invocation run)
    {
        var hold = run.Parsed.GetRequiredValue(Hold);
        foreach (var backup in await run.Kubectl.ListAsync<StoreBackup>())
            if (HeldBackups.Of(backup).Names.Contains(hold))
                throw new PluginException($"StoreBackup {backup.Name()} has this hold; set its spec.keep to false");
        foreach (var restore in await run.Kubectl.ListAsync<StoreRestore>())
            if (HeldBackups.Of(restore).Names.Contains(hold))
                throw new PluginException(
                    $"StoreRestore {restore.Name()} has this hold; set its spec.keepSafetyBackup to false"
                );
        Print(run, await SendAsync(run, new(Select(BackupAdministration.Release, run)) { Hold = hold }));
    }

    public static async Task VerifyAsync(Invocation run)
    {
        var result = await SendAsync(run, Select(BackupAdministration.Verify, run));
        Print(run, result);
        run.ExitCode = result.Problems.Count == 0 ? 0 : 1;
    }

    public static async Task ExpireAsync(Invocation run)
    {
        var request = new AdministerRequest
        {
            Operation = BackupAdministration.Expire,
            BackupSet = run.Parsed.GetValue(RemovedSet) ?? "",
            DryRun = run.Parsed.GetValue(DryRun),
        };
        if (!request.DryRun && !run.Parsed.GetValue(Invocation.Yes))
            await run.ConfirmAsync([
                .. BackupAdministration.Format(await SendAsync(run, new(request) { DryRun = true })),
            ]);
        Print(run, await SendAsync(run, request));
    }

    static AdministerRequest Select(string operation, Invocation run) =>
        new() { Operation = operation, BackupSet = run.Parsed.GetValue(Set) ?? "" };

    static void Print(Invocation run, AdministerResponse result)
    {
        if (run.PrintsJson)
            Terminal.PrintJson(JsonNode.Parse(Json.Format(result)));
        else
            foreach (var line in BackupAdministration.Format(result))
                Terminal.Print(line);
    }

    static async Task<AdministerResponse> SendAsync(Invocation run, AdministerRequest request)
    {
        var cluster = await run.GetClusterAsync();
        if (cluster.Spec.Backup is null)
            throw new PluginException(BackupCommands.NotConfigured(cluster));
        // The URL only sets the authority, because every connection goes through the tunnel.
        var options = new MemberOptions(new Uri("http://127.0.0.1"));
        if (cluster.Spec.Auth?.RootSecret is { } root)
        {
            var secret = await run.Kubectl.GetAsync<V1Secret>(
                root.Name,
                $"the root password is read from Secret {root.Name}"
            );
            options = options with { User = "root", Password = ClientTls.Entry(secret, root.Key) };
        }
        using var tunnel = await run.OpenTunnelAsync(cluster);
        // Starting the port-forward must not count against the deadline of the first request.
        await (await tunnel.ConnectAsync(SslApplicationProtocol.Http2, run.Cancellation)).DisposeAsync();
        using var member = new MemberClient(options, _ => new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectCallback = async (_, token) => await tunnel.ConnectAsync(SslApplicationProtocol.Http2, token),
        });
        try
        {
            return await BackupAdministration.SendAsync(member, request, Terminal.Note, run.Cancellation);
        }
        catch (Exception error) when (error is ClientException or RpcException)
        {
            throw new PluginException(
                (error as RpcException ?? error.InnerException as RpcException)?.Status switch
                {
                    { StatusCode: StatusCode.Unimplemented } => BackupAdministration.Unsupported,
                    { } status => status.Detail,
                    null => error.Message,
                }
            );
        }
    }
}
