using System.Diagnostics;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Sas;
using Store.Backup.Targets;
using Xunit;

[assembly: AssemblyFixture(typeof(Store.Backup.Tests.Azurite))]

namespace Store.Backup.Tests;

/// <summary>
/// Runs Azurite, Microsoft's Azure Storage emulator. It is installed and started when the first test needs it, and
/// stopped after the last test.
/// </summary>
public sealed class Azurite : IAsyncDisposable
{
    /// <summary>The built-in Azurite account. Its key is publicly documented.</summary>
    public const string Account = "devstoreaccount1";
    public const string Key =
        "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

    readonly SemaphoreSlim gate = new(1);
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("azurite-");
    Process? process;
    Uri? url;

    /// <summary>Starts Azurite if it is not running and returns its URL.</summary>
    public async Task<Uri> StartAsync(CancellationToken cancellationToken)
    {
        await gate.WaitAsync(cancellationToken);
        try
        {
            return url ??= await RunAsync(await InstallAsync(cancellationToken), cancellationToken);
        }
        finally
        {
            gate.Release();
        }
    }

    async Task<Uri> RunAsync(string program, CancellationToken cancellationToken)
    {
        var port = Ports.Allocate();
        process = Shell.Start(
            new ProcessStartInfo(
                "node",
                [program, $"--blobPort={port}", "--inMemoryPersistence", "--disableTelemetry", "--silent"]
            )
            {
                WorkingDirectory = directory.FullName,
                RedirectStandardOutput = true,
            }
        );
        // Wait until Azurite logs that it is listening. Then keep reading its output, because Azurite would block if
        // the pipe filled up.
        for (var line = ""; !line.Contains("successfully listen", StringComparison.Ordinal); )
            line = await process.StandardOutput.ReadLineAsync(cancellationToken)
                ?? throw new InvalidOperationException($"Azurite exited before it started listening on port {port}");
        _ = process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
        return new($"http://127.0.0.1:{port}");
    }

    static async Task<string> InstallAsync(CancellationToken cancellationToken) =>
        Path.Combine(
            await NodeProgram.InstallAsync("Store.Backup.Tests/Targets/azurite", cancellationToken),
            "node_modules/azurite/dist/src/blob/main.js"
        );

    public async ValueTask DisposeAsync()
    {
        if (process is not null)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
        gate.Dispose();
        directory.Delete(recursive: true);
    }
}

/// <summary>A dedicated Azurite container for one test.</summary>
sealed class AzureServer : IObjectServer
{
    readonly BlobContainerClient container;
    readonly DirectoryInfo credentials = Directory.CreateTempSubdirectory("azure-test-");

    AzureServer(Uri url)
    {
        Url = url;
        container = new(
            new($"{url}{Azurite.Account}/{Container}"),
            new StorageSharedKeyCredential(Azurite.Account, Azurite.Key),
            new(BlobClientOptions.ServiceVersion.V2023_11_03)
        );
        SetCredentials(valid: true);
    }

    public Uri Url { get; }

    public string Container { get; } = $"backups-{Guid.NewGuid():N}";

    public string CredentialsDirectory => credentials.FullName;

    public static async Task<AzureServer> StartAsync(Azurite azurite, CancellationToken cancellationToken)
    {
        var server = new AzureServer(await azurite.StartAsync(cancellationToken));
        await server.container.CreateAsync(cancellationToken: cancellationToken);
        return server;
    }

    LocationOptions IObjectServer.Location(Uri? proxy) => Location(proxy);

    public LocationOptions.Azure Location(Uri? proxy = null) =>
        new(Container, "orders")
        {
            Account = Azurite.Account,
            Endpoint = new($"{proxy ?? Url}{Azurite.Account}"),
            CredentialsDirectory = CredentialsDirectory,
            RequestTimeout = TimeSpan.FromSeconds(30),
            InitialRetryDelay = TimeSpan.FromMilliseconds(5),
        };

    public IBackupTarget OpenWithPageSize(int objects) => new AzureTarget(Location(), objects);

    public LocationOptions MissingLocation => Location() with { Container = "no-such-container" };

    public IReadOnlyList<string> Flags(Uri proxy) =>
        [
            $"--azure-account={Azurite.Account}",
            $"--azure-endpoint={proxy}{Azurite.Account}",
            $"--azure-credentials-dir={CredentialsDirectory}",
        ];

    public string LocationFlag => $"azblob://{Container}/orders";

    public Rejection StorageFullResponse { get; } = new(507, "");

    public void SetCredentials(bool valid) =>
        Write("account-key", valid ? Azurite.Key : Convert.ToBase64String(new byte[64]));

    public void RemoveCredentials() => File.Delete(Path.Combine(CredentialsDirectory, "account-key"));

    /// <summary>Replaces the account key with a different credential file.</summary>
    public void ReplaceCredential(string name, string content)
    {
        RemoveCredentials();
        Write(name, content);
    }

    /// <summary>
    /// Creates a shared access signature for the container that is valid for one hour and grants either full or
    /// read-only access.
    /// </summary>
    public string CreateSignature(bool readOnly = false)
    {
        var permissions = readOnly
            ? BlobContainerSasPermissions.Read | BlobContainerSasPermissions.List
            : BlobContainerSasPermissions.All;
        return container.GenerateSasUri(permissions, DateTimeOffset.UtcNow.AddHours(1)).Query;
    }

    void Write(string name, string content) =>
        File.WriteAllText(Path.Combine(CredentialsDirectory, name), content + "\n");

    public async ValueTask DisposeAsync()
    {
        await container.DeleteIfExistsAsync();
        credentials.Delete(recursive: true);
    }
}
