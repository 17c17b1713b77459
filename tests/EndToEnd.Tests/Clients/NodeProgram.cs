using LocalCluster;

namespace EndToEnd.Tests;

/// <summary>Installs Node.js test programs and their npm dependencies.</summary>
static class NodeProgram
{
    /// <summary>Copies a program out of the source tree and installs the packages that its lock file lists.</summary>
    /// <param name="sources">The program's directory, relative to this project.</param>
    /// <param name="name">The directory in out/. Tests that can run concurrently need different names.</param>
    /// <returns>The directory that contains the installed copy.</returns>
    public static async Task<string> InstallAsync(
        string sources,
        CancellationToken cancellationToken,
        string? name = null
    )
    {
        var directory = Directory
            .CreateDirectory(
                Path.Combine(Binaries.RepositoryRoot, "out", name ?? Path.GetFileName(sources).ToLowerInvariant())
            )
            .FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(Binaries.RepositoryRoot, "tests/EndToEnd.Tests", sources)))
            File.Copy(file, Path.Combine(directory, Path.GetFileName(file)), overwrite: true);
        var (wanted, installed) = (
            await File.ReadAllTextAsync(Path.Combine(directory, "package-lock.json"), cancellationToken),
            Path.Combine(directory, "installed")
        );
        if (File.Exists(installed) && await File.ReadAllTextAsync(installed, cancellationToken) == wanted)
            return directory;
        File.Delete(installed);
        (
            await Shell.RunAsync(
                "npm",
                ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix", directory],
                null,
                TimeSpan.FromMinutes(3),
                cancellationToken: cancellationToken
            )
        ).Succeeded();
        await File.WriteAllTextAsync(installed, wanted, cancellationToken);
        return directory;
    }
}
