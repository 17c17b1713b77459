namespace Testing;

/// <summary>Shifts the wall clock of a running process with libfaketime. The monotonic clocks stay correct.</summary>
public sealed class FakeWallClock : IDisposable
{
    readonly string offsetFile = Path.GetTempFileName();

    public FakeWallClock() => SetOffset(TimeSpan.Zero);

    /// <summary>The environment variables of a process that uses this clock.</summary>
    public (string Name, string Value)[] Variables =>
        [
            ("LD_PRELOAD", FindLibrary()),
            ("FAKETIME_TIMESTAMP_FILE", offsetFile),
            ("FAKETIME_CACHE_DURATION", "1"),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
            ("FAKETIME_FORCE_MONOTONIC_FIX", "0"),
            ("FAKETIME_DISABLE_SHM", "1"),
        ];

    /// <summary>Sets the difference from the real time. A process notices it within two seconds.</summary>
    public void SetOffset(TimeSpan offset)
    {
        File.WriteAllText(offsetFile + ".new", $"{offset.TotalSeconds:+0;-0}");
        File.Move(offsetFile + ".new", offsetFile, overwrite: true);
    }

    public void Dispose() => File.Delete(offsetFile);

    static string FindLibrary() =>
        Directory
            .GetDirectories("/usr/lib", "*-linux-gnu")
            .Select(directory => Path.Combine(directory, "faketime/libfaketimeMT.so.1"))
            .FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException("faketime was not found. `make test-prerequisites` installs it.");
}
