using System.CommandLine;
using Grpc.Core;
using Store.Cli.Output;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Store.Storage.Files;
using Store.Storage.Import;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant export</c>.</summary>
static class TenantExportCommand
{
    const string Description = """
        Save a tenant's current keys and leases as an etcd snapshot.

        For example:
          store tenant export shop shop.db

        The tenant keeps running. The snapshot has the keys and revisions that the tenant's clients see, but no history
        and no users. Restore it with 'etcdutl snapshot restore', or import it with 'store tenant import'.
        """;

    static readonly Argument<string> Destination = new("FILE") { Description = "Snapshot file to write." };

    public static Command Create() =>
        new Command("export", Description) { TenantCommands.Name, Destination }.WithTenantAction(RunAsync);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var path = run.Parsed.GetRequiredValue(Destination);
        var response = await run.GetAsync();
        await run.RejectIfMovingAsync(response.Tenant);
        // The file appears only after it has been verified, so an interrupted export never replaces a good one.
        var partial = path + ".part";
        try
        {
            response.Header = await run.Connection.Member.InvokeAsync(
                (channel, headers) => DownloadAsync(run, new(channel), headers, partial),
                CancellationToken.None
            );
            SnapshotArchive.Open(partial, HashCheck.Required).Dispose();
            File.Move(partial, path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"{path}: cannot be written: {e.Message}");
        }
        finally
        {
            if (File.Exists(partial))
                File.Delete(partial);
        }
        if (run.IsJson)
            run.WriteJson(response);
        else
            await run.Out.WriteLineAsync(
                $"Exported tenant {TenantFormat.Name(response.Tenant)} at revision {response.Header.Revision} to {path}"
                    + $" ({ByteSize.FormatBinary(new FileInfo(path).Length)})."
            );
        return 0;
    }

    static async Task<ResponseHeader> DownloadAsync(
        TenantInvocation run,
        TenantService.TenantServiceClient tenants,
        Metadata headers,
        string path
    )
    {
        await using var file = PrivateFile.Create(path, bufferSize: 0);
        using var call = tenants.Export(new() { Name = run.Name }, headers);
        var header = new ResponseHeader();
        var progress = new ProgressPrinter(run.Error);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync())
        {
            await file.WriteAsync(chunk.Blob.Memory);
            header = chunk.Header;
            progress.Report($"{ByteSize.FormatBinary((long)chunk.RemainingBytes)} remaining.");
        }
        RandomAccess.FlushToDisk(file.SafeFileHandle);
        return header;
    }
}
