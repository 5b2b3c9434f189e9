# Jobs of Sidekiq, for jobs.mjs and full_queues.mjs: each writes its number to the end of the file DONE.
#
#     sidekiq --require ./sidekiq_jobs.rb        works
#     ruby sidekiq_jobs.rb FIRST COUNT           gives it jobs
#     ruby sidekiq_jobs.rb fill                  gives it large jobs until maxmemory refuses one, and prints their number
require "sidekiq"
require "json"

Redis.sadd_returns_boolean = false
Redis.silence_deprecations = true
REDIS = {
  url: "redis://mymaster",
  sentinels: JSON.parse(ENV.fetch("SENTINELS"), symbolize_names: true),
  network_timeout: 6,
  reconnect_attempts: 10,
  reconnect_delay: 0.1,
  reconnect_delay_max: 1
}.freeze
Sidekiq.configure_server { |config| config.redis = REDIS }
Sidekiq.configure_client { |config| config.redis = REDIS }

class Note
  include Sidekiq::Worker

  def perform(number, _padding = nil)
    File.open(ENV.fetch("DONE"), "a") { |file| file.write("#{number}\n") }
  end
end

# An error may come after the job was taken: then it is there twice.
def give(number)
  Note.perform_async(number)
rescue Redis::BaseError
  sleep 0.1
  retry
end

def fill
  (0..).each do |number|
    Note.perform_async(number, "x" * 4000)
  rescue Redis::CommandError => e
    raise unless e.message.include?("OOM")

    return number
  end
end

if $PROGRAM_NAME == __FILE__ && ARGV == ["fill"]
  puts fill
elsif $PROGRAM_NAME == __FILE__
  first, count = ARGV.map(&:to_i)
  (first...first + count).each { |number| give(number) }
end
