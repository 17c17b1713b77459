using System.Diagnostics;
using Xunit;

[assembly: AssemblyFixture(typeof(Store.Backup.Tests.LocalMinio))]

namespace Store.Backup.Tests;

/// <summary>
/// A real MinIO server on loopback, with the same keys as <see cref="LocalS3"/>. It starts when the first test needs
/// it, and stops after the last test.
/// </summary>
public sealed class LocalMinio : IDisposable
{
    readonly Lazy<Task<(Uri Url, string Programs)>> started;
    DirectoryInfo? directory;
    LoggedProcess? process;

    public LocalMinio() => started = new(StartAsync);

    public async Task<Uri> UrlAsync() => (await started.Value).Url;

    /// <summary>Returns the directory that contains MinIO's client.</summary>
    public async Task<string> ProgramsAsync() => (await started.Value).Programs;

    public void Dispose()
    {
        process?.Dispose();
        directory?.Delete(recursive: true);
    }

    async Task<(Uri, string)> StartAsync()
    {
        Prerequisite.RequireTier2("MinIO");
        var installed = await Shell.RunAsync(
            Repository.At(".ci/conda"),
            ["minio-server", "minio-client"],
            null,
            TimeSpan.FromMinutes(10)
        );
        var programs = installed.Succeeded().Output.Trim();
        var url = new Uri($"http://127.0.0.1:{Ports.Allocate()}");
        directory = Directory.CreateTempSubdirectory("minio-");
        process = new(
            "MinIO",
            new ProcessStartInfo(Repository.At("tests/environments/minio/run"), [directory.FullName, $"{url.Port}"])
        );
        using var http = new HttpClient();
        await Wait.ForAsync(
            async () =>
            {
                using var response = await http.GetAsync(new Uri(url, "minio/health/cluster"));
                return response.IsSuccessStatusCode;
            },
            isHealthy => isHealthy,
            isTransient: _ => process.IsRunning
        );
        return (url, programs);
    }
}
