using Operator.Api;

namespace Operator.Controller.Crds;

/// <summary>
/// Implements <c>store-operator crds DIRECTORY...</c>, which writes one CRD file per kind. Without a directory, the
/// CRDs are written to standard output.
/// </summary>
static class CrdFiles
{
    public static IReadOnlyList<(string Name, string Yaml)> All =>
        [
            ("storeclusters.yaml", CrdBuilder.Yaml<StoreCluster>()),
            ("storebackups.yaml", CrdBuilder.Yaml<StoreBackup>()),
            ("storebackupschedules.yaml", CrdBuilder.Yaml<StoreBackupSchedule>()),
            ("storerestores.yaml", CrdBuilder.Yaml<StoreRestore>()),
            ("storetenants.yaml", CrdBuilder.Yaml<StoreTenant>()),
        ];

    public static int Write(IReadOnlyList<string> directories)
    {
        if (directories.Count == 0)
            Console.Out.Write(string.Join("---\n", All.Select(file => file.Yaml)));
        foreach (var directory in directories)
        {
            Directory.CreateDirectory(directory);
            foreach (var (name, yaml) in All)
                File.WriteAllText(Path.Combine(directory, name), yaml);
        }

        return 0;
    }
}
