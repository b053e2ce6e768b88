project('mosix', 'c',
  version: '0.10.0',
  license: 'GPL-2.0-or-later',
  meson_version: '>= 1.0',
  subproject_dir: 'conf/subprojects',
  default_options: [
    'warning_level=3',
    'werror=true',
    'buildtype=debugoptimized',
    'b_ndebug=false',
    'prefix=/usr',
    'sysconfdir=/etc',
    'localstatedir=/var',
  ],
)

cc = meson.get_compiler('c')
# clang serves the linters and the fuzzers.
if not cc.version().version_compare(cc.get_id() == 'clang' ? '>=22' : '>=16')
  error('MOSIX needs GCC 16 or later, and this is @0@ @1@; set CC (see "Getting GCC 16" in doc/manual/setup.md)'.format(
    cc.get_id(), cc.version()))
endif
fuzzing = get_option('fuzz')
sanitized = get_option('b_sanitize') != 'none'

warnings = [
  '-Wconversion', '-Wsign-conversion', '-Wshadow', '-Wstrict-prototypes',
  '-Wmissing-prototypes', '-Wold-style-definition', '-Wvla', '-Wundef', '-Wpointer-arith',
  '-Wwrite-strings', '-Wformat=2', '-Wimplicit-fallthrough', '-Wswitch-enum',
  '-Wduplicated-cond', '-Wduplicated-branches', '-Wlogical-op', '-Wnull-dereference',
  '-Wdouble-promotion', '-Wjump-misses-init', '-Walloca', '-Wdate-time',
]
# libev's watcher macros alias on purpose; variadic-macro extensions are GNU C, which we use;
# enums give names to numbers, with which one may count; and a callback cannot choose its parameters.
relaxed = [
  '-Wno-unused-parameter',
  '-fno-strict-aliasing',
  '-Wno-gnu-zero-variadic-macro-arguments',
  '-Wno-enum-float-conversion',
]
add_project_arguments(cc.get_supported_arguments(warnings + relaxed), language: 'c')
# The option c_std knows gnu23 only from meson 1.4 on.
add_project_arguments('-std=gnu23', '-D_GNU_SOURCE', language: 'c')
# Otherwise {0} would clear only the first member of a union.
add_project_arguments(cc.get_supported_arguments('-fzero-init-padding-bits=unions'), language: 'c')
glibc_minor = cc.get_define('__GLIBC_MINOR__', prefix: '#include <features.h>').to_int()
if glibc_minor < 41 or not cc.has_header_symbol('linux/fs.h', 'PROCMAP_QUERY')
  compat = meson.current_source_dir() / 'common' / 'compat'
  add_project_arguments('-include' + compat / 'missing.h', '-idirafter' + compat, language: 'c')
endif
if fuzzing
  if cc.get_id() != 'clang'
    error('-Dfuzz=true needs clang (CC=clang)')
  endif
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
  add_project_link_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif
if get_option('failpoints')
  add_project_arguments('-DMOSIX_FAILPOINTS', language: 'c')
endif
if cc.get_id() == 'clang'
  # gcc judges these; clang also objects to what is meant: enumerators as int, assert(!"text"),
  # fall-through inside uthash's macros.
  add_project_arguments('-Wno-sign-conversion', '-Wno-string-conversion',
    '-Wno-implicit-fallthrough', language: 'c')
endif
if not sanitized and not fuzzing and get_option('optimization') not in ['0', 'plain']
  # This also clears local arrays at each call, so large buffers on busy paths are static.
  add_project_arguments(cc.get_supported_arguments('-fhardened'), language: 'c')
  add_project_link_arguments('-Wl,-z,relro,-z,now', language: 'c')
endif
if not sanitized and not fuzzing
  # Each job starts two of our programs, which would otherwise relocate all protobuf descriptors.
  add_project_arguments('-ffunction-sections', '-fdata-sections', language: 'c')
  # An older glibc ignores packed relocations.
  add_project_link_arguments('-Wl,--gc-sections' + (glibc_minor < 36 ? '' : ',-z,pack-relative-relocs'), language: 'c')
endif
if sanitized
  # Instrumentation makes the compiler see paths that are not there.
  add_project_arguments(cc.get_supported_arguments('-Wno-null-dereference',
    '-Wno-maybe-uninitialized', '-Wno-sign-conversion', '-Wno-format-truncation',
    '-Wno-format-overflow', '-Wno-stringop-overflow', '-Wno-array-bounds'), language: 'c')
endif

# Generated protobuf-c code and cmocka's macros do not meet these.
lax = cc.get_supported_arguments('-Wno-conversion', '-Wno-sign-conversion', '-Wno-undef',
  '-Wno-shadow', '-Wno-null-dereference', '-Wno-switch-enum')

root_inc = include_directories('.')
libexecdir = get_option('prefix') / get_option('libexecdir') / 'mosix'
webdir = get_option('prefix') / get_option('datadir') / 'mosix' / 'web'
sbindir = get_option('prefix') / get_option('sbindir')

dep_ev = declare_dependency(dependencies: cc.find_library('ev'))
dep_gnutls = dependency('gnutls', version: '>= 3.7').as_system()
dep_protobuf = dependency('libprotobuf-c').as_system()
# Where these two are missing or unsuitable, meson fetches them (conf/subprojects). Later releases of libfuse may be
# built without fuse_session_custom_io(), as Debian 14's is.
dep_fuse = dependency('fuse3', version: ['>= 3.17', '< 3.18']).as_system()
dependency('criu', version: '>= 4.1')
dep_cmocka = dependency('cmocka', required: get_option('tests')).as_system()
protoc_c = find_program('protoc-c')

# Folders are layers: one may use only what stands above it (test/lint/layers checks it).
subdir('proto')
subdir('common')
subdir('policy')
subdir('ckpt')
subdir('job')
subdir('mfsfuse')
subdir('relay')
subdir('daemon')
subdir('cli')
subdir('sim')
subdir('conf')
subdir('man')
if not get_option('tests').disabled()
  subdir('test')
endif
