using System.Text.Json;

namespace Chaos.Tests;

/// <summary>A backup in a directory, as its manifest describes it.</summary>
/// <param name="Manifest">The manifest's file.</param>
/// <param name="Level">The number of times that the backup's data has been merged.</param>
sealed record StoredBackup(string Manifest, string Id, bool IsFull, long From, long To, int Level)
{
    /// <summary>Returns the backups of the only set at a location. The sources of a merge stay for a while.</summary>
    public static List<StoredBackup> FindAll(string location)
    {
        var set = Directory.GetDirectories(location).Single();
        var log = Path.Combine(set, "log");
        string[] files =
        [
            .. Directory.GetFiles(Path.Combine(set, "backups"), "*.json"),
            .. Directory.Exists(log) ? Directory.GetFiles(log, "*-*", SearchOption.AllDirectories) : [],
        ];
        return [.. files.Where(file => Path.GetExtension(file) is "" or ".json").Select(Read).OfType<StoredBackup>()];
    }

    /// <summary>Flips a bit in the backup's first part, which a backup in the log has after its manifest.</summary>
    public void Damage(Random random)
    {
        var part = Path.Combine(Path.GetDirectoryName(Manifest)!, "../parts", Id, "00000");
        var isInLog = Path.GetExtension(Manifest) is "";
        var content = File.ReadAllBytes(isInLog ? Manifest : part);
        var start = isInLog ? Array.IndexOf(content, (byte)0) + 1 : 0;
        content[random.Next(start, content.Length)] ^= (byte)(1 << random.Next(8));
        File.WriteAllBytes(isInLog ? Manifest : part, content);
    }

    static StoredBackup? Read(string file)
    {
        try
        {
            var reader = new Utf8JsonReader(File.ReadAllBytes(file));
            var manifest = JsonElement.ParseValue(ref reader);
            return new(
                file,
                manifest.GetProperty("id").GetString()!,
                string.Equals(manifest.GetProperty("kind").GetString(), "full", StringComparison.OrdinalIgnoreCase),
                manifest.GetProperty("from").GetInt64(),
                manifest.GetProperty("to").GetInt64(),
                manifest.GetProperty("level").GetInt32()
            );
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // An agent has removed it meanwhile.
            return null;
        }
    }
}
