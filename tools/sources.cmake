# The sources of the libraries that many distributions lack, or have in no static form.
#
# Each row has the archive's name, its project's address for it, and the SHA-256 sums that are accepted. The second sum of
# lua-cjson is that of Debian's archive, which has the same code. Stored logs depend on the versions of Lua and lua-cjson.
set(source_of_lua lua-5.1.5 https://www.lua.org/ftp/lua-5.1.5.tar.gz
    2640fc56a795f29d28ef15e13c34a47e223960b0240e8cb0a82d9b0738695333)
set(source_of_lua_cjson lua-cjson-2.1.0 https://kyne.au/~mark/software/download/lua-cjson-2.1.0.tar.gz
    51bc69cd55931e0cba2ceae39e9efa2483f4292da3a88a1ed470eda829f6c778
    94f1fce36742cf00e99c5071b309b9f71e6e7daf60a7151f7bf4ac0a97259ac4)
set(source_of_cjson cJSON-1.7.19 https://github.com/DaveGamble/cJSON/archive/refs/tags/v1.7.19.tar.gz
    7fa616e3046edfa7a28a32d5f9eacfd23f92900fe1f8ccd988c1662f30454562)

# fl_source(LIBRARY): unpacks the library's source in sources/LIBRARY of the build directory, once, and sets LIBRARY_source to
# that place. If it cannot, it adds a line to `lacking_sources`. No archive is opened before its sum is checked.
function(fl_source library)
    set(sums ${source_of_${library}})
    list(POP_FRONT sums name home)
    set(directory ${PROJECT_BINARY_DIR}/sources/${library})
    set(archive ${PROJECT_BINARY_DIR}/sources/copy-of-${name}.tar.gz) # FL_SOURCES may name this directory.
    if(NOT EXISTS ${directory}/${name}.unpacked)
        set(place "${FL_SOURCES}")
        if(NOT place)
            set(place "$ENV{FL_SOURCES}")
        endif()
        set(from ${home})
        if(place)
            set(from ${place}/${name}.tar.gz)
        endif()
        message(STATUS "Getting ${from}")
        file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/sources)
        if(from MATCHES "://")
            file(DOWNLOAD ${from} ${archive} STATUS status TLS_VERIFY ON TIMEOUT 60)
            list(POP_FRONT status failed reason)
        else()
            cmake_path(ABSOLUTE_PATH from BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
            file(COPY_FILE ${from} ${archive} RESULT failed)
            set(reason "${failed}")
        endif()
        if(NOT failed)
            file(SHA256 ${archive} sum)
            if(NOT sum IN_LIST sums)
                set(failed TRUE)
                list(GET sums 0 expected)
                set(reason "its SHA-256 is ${sum}, and must be ${expected}")
            endif()
        endif()
        if(failed)
            file(REMOVE ${archive})
            string(APPEND lacking_sources "  ${name}.tar.gz, from ${home}\n")
            set(lacking_sources "${lacking_sources}      ${from}: ${reason}\n" PARENT_SCOPE)
            return()
        endif()
        file(REMOVE_RECURSE ${directory} ${directory}.new)
        file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${directory}.new TOUCH)
        file(GLOB top ${directory}.new/*)
        file(RENAME ${top} ${directory})
        file(REMOVE_RECURSE ${directory}.new)
        file(TOUCH ${directory}/${name}.unpacked)
    endif()
    set(${library}_source ${directory} PARENT_SCOPE)
endfunction()
