namespace Testing;

/// <summary>Installs Node.js test programs and their npm dependencies.</summary>
public static class NodeProgram
{
    /// <summary>Copies a program out of the source tree and installs the packages that its lock file lists.</summary>
    /// <param name="sources">The program's directory, relative to tests/.</param>
    /// <param name="name">The directory in out/. Tests that can run concurrently need different names.</param>
    /// <returns>The directory that contains the installed copy.</returns>
    public static async Task<string> InstallAsync(
        string sources,
        CancellationToken cancellationToken,
        string? name = null
    )
    {
        Prerequisite.RequireTier2("Node.js");
        var directory = Directory
            .CreateDirectory(Path.Combine(Repository.Root, "out", name ?? Path.GetFileName(sources).ToLowerInvariant()))
            .FullName;
        foreach (var file in Directory.GetFiles(Repository.At("tests", sources)))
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
                TimeSpan.FromMinutes(10),
                cancellationToken: cancellationToken
            )
        ).Succeeded();
        await File.WriteAllTextAsync(installed, wanted, cancellationToken);
        return directory;
    }
}
