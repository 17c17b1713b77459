using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Store.Protocol;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class LogFileTests : IDisposable
{
    readonly string folder = Directory.CreateTempSubdirectory("store-log-").FullName;
    readonly FakeTimeProvider time = new(new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));

    string LogPath => Path.Combine(folder, "logs", "etcd.log");

    string[] Names =>
        [
            .. Directory
                .GetFiles(Path.GetDirectoryName(LogPath)!)
                .Select(name => Path.GetFileName(name))
                .Order(StringComparer.Ordinal),
        ];

    [Fact]
    public void A_file_grows_over_restarts_when_nothing_is_said_of_rotation()
    {
        for (var i = 0; i < 2; i++)
        {
            using var file = LogFile.Open(LogPath, null, time);
            file.Write("line\n"u8);
        }

        Assert.Equal("line\nline\n", File.ReadAllText(LogPath));
    }

    /// <summary>As logrotate does that is told to copytruncate.</summary>
    [Fact]
    public void A_file_that_somebody_has_emptied_begins_with_the_next_line()
    {
        using var file = LogFile.Open(LogPath, null, time);
        file.Write("line 0\n"u8);
        new FileStream(LogPath, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        file.Write("line 1\n"u8);
        Assert.Equal("line 1\n", File.ReadAllText(LogPath));
    }

    /// <summary>A log shipper has a user of its own, and the audit log is not for it.</summary>
    [Fact]
    public void Others_may_read_the_log_as_far_as_the_umask_lets_them_and_nothing_that_is_private()
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        LogFile.Open(LogPath, null, time).Dispose();
        LogFile.OpenPrivate(LogPath + ".audit", null, time, "--audit-log-path").Dispose();
        Assert.Equal(owner | UnixFileMode.GroupRead | UnixFileMode.OtherRead, File.GetUnixFileMode(LogPath));
        Assert.Equal(owner, File.GetUnixFileMode(LogPath + ".audit"));

        File.SetUnixFileMode(LogPath, owner | UnixFileMode.GroupRead);
        LogFile.Open(LogPath, null, time).Dispose();
        Assert.Equal(owner | UnixFileMode.GroupRead, File.GetUnixFileMode(LogPath));
    }

    [Fact]
    public void A_full_file_is_put_aside_under_the_time_and_the_oldest_go()
    {
        using (var file = LogFile.Open(LogPath, new() { BytesMax = 10, FilesMax = 2 }, time))
        {
            for (var i = 0; i < 4; i++)
            {
                file.Write(Encoding.ASCII.GetBytes($"line {i}\n"));
                time.Advance(TimeSpan.FromSeconds(1));
            }
        }

        Assert.Equal(["etcd-2026-01-31T12-00-02.000.log", "etcd-2026-01-31T12-00-03.000.log", "etcd.log"], Names);
        Assert.Equal("line 3\n", File.ReadAllText(LogPath));
    }

    [Fact]
    public void What_is_put_aside_is_compressed_and_goes_when_it_is_too_old()
    {
        using (
            var file = LogFile.Open(
                LogPath,
                new()
                {
                    BytesMax = 10,
                    AgeMax = TimeSpan.FromDays(1),
                    Compress = true,
                },
                time
            )
        )
        {
            file.Write("line 0\n"u8);
            file.Write("line 1\n"u8);
            time.Advance(TimeSpan.FromDays(2));
            file.Write("line 2\n"u8);
        }

        Assert.Equal(["etcd-2026-02-02T12-00-00.000.log.gz", "etcd.log"], Names);
        using var plain = new StreamReader(
            new GZipStream(File.OpenRead(Path.Combine(folder, "logs", Names[0])), CompressionMode.Decompress)
        );
        Assert.Equal("line 1\n", plain.ReadToEnd());
    }

    /// <summary>Whoever else writes to the folder would read what only the store may.</summary>
    [Fact]
    public void A_link_to_another_file_is_not_compressed()
    {
        var secret = Path.Combine(folder, "secret");
        File.WriteAllText(secret, "hidden");
        using (var file = LogFile.Open(LogPath, new() { BytesMax = 10, Compress = true }, time))
        {
            File.CreateSymbolicLink(Path.Combine(folder, "logs", "etcd-2020-01-01T00-00-00.000.log"), secret);
            file.Write("line 0\n"u8);
            file.Write("line 1\n"u8);
        }

        Assert.Equal(["etcd-2020-01-01T00-00-00.000.log", "etcd-2026-01-31T12-00-00.000.log.gz", "etcd.log"], Names);
        Assert.Equal("hidden", File.ReadAllText(secret));
    }

    [Fact]
    public void A_full_file_that_cannot_be_put_aside_goes_on()
    {
        using var file = LogFile.Open(LogPath, new() { BytesMax = 10 }, time);
        // A folder stands where the file should go.
        Directory.CreateDirectory(Path.Combine(folder, "logs", "etcd-2026-01-31T12-00-00.000.log"));
        file.Write("line 0\n"u8);
        file.Write("line 1\n"u8);
        time.Advance(TimeSpan.FromSeconds(1));
        file.Write("line 2\n"u8);
        Assert.Equal(["etcd-2026-01-31T12-00-01.000.log", "etcd.log"], Names);
        Assert.Equal("line 0\nline 1\n", File.ReadAllText(Path.Combine(folder, "logs", Names[0])));
        Assert.Equal("line 2\n", File.ReadAllText(LogPath));
    }

    /// <summary>As after a rotation in which the new file could not be opened.</summary>
    [Fact]
    public void A_full_file_that_has_lost_its_name_is_followed_by_a_new_one()
    {
        using var file = LogFile.Open(LogPath, new() { BytesMax = 10 }, time);
        file.Write("line 0\n"u8);
        File.Move(LogPath, LogPath + ".aside");
        file.Write("line 1\n"u8);
        Assert.Equal("line 0\n", File.ReadAllText(LogPath + ".aside"));
        Assert.Equal("line 1\n", File.ReadAllText(LogPath));
    }

    [Fact]
    public void A_file_that_cannot_be_written_is_one_clear_line() =>
        Assert.StartsWith(
            "--log-outputs /proc/nowhere/log cannot be written: ",
            Assert.Throws<ConfigurationException>(() => LogFile.Open("/proc/nowhere/log", null, time)).Message,
            StringComparison.Ordinal
        );

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
